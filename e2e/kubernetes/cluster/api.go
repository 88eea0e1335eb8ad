package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"time"
)

// apiClient reads from the API server where kubectl would be too slow: in DNS, and in polls.
type apiClient struct {
	http  *http.Client
	token string
}

func (f folder) apiClient() (*apiClient, error) {
	token, err := os.ReadFile(f.path(tokenFile))
	if err != nil {
		return nil, err
	}
	certificate, err := os.ReadFile(f.path(certificateFile))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	return &apiClient{token: string(token), http: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: roots},
		ForceAttemptHTTP2: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", f.path(apiSocket))
		},
	}}}, nil
}

func (a *apiClient) get(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://127.0.0.1"+path, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+a.token)
	response, err := a.http.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %s", path, response.Status, body)
	}
	return body, err
}

func (a *apiClient) ready(ctx context.Context) error {
	_, err := a.get(ctx, "/readyz")
	return err
}

// schedulable says why the node takes no pods. A new node is tainted until it is ready.
func (a *apiClient) schedulable(ctx context.Context) error {
	body, err := a.get(ctx, "/api/v1/nodes/"+nodeName)
	if err != nil {
		return err
	}
	var node struct {
		Spec struct{ Taints []struct{ Key string } }
	}
	if err := json.Unmarshal(body, &node); err != nil {
		return err
	}
	if len(node.Spec.Taints) > 0 {
		return fmt.Errorf("the node has the taints %v", node.Spec.Taints)
	}
	return nil
}

// endpoints are the addresses of a Service's ready pods, or of the one with the name's host.
func (a *apiClient) endpoints(name serviceName) ([]netip.Addr, error) {
	body, err := a.get(context.Background(), "/apis/discovery.k8s.io/v1/namespaces/"+url.PathEscape(name.namespace)+
		"/endpointslices?labelSelector="+url.QueryEscape("kubernetes.io/service-name="+name.service))
	if err != nil {
		return nil, err
	}
	var slices struct {
		Items []struct {
			Endpoints []struct {
				Addresses  []netip.Addr
				Hostname   string
				Conditions struct{ Ready bool }
			}
		}
	}
	if err := json.Unmarshal(body, &slices); err != nil {
		return nil, err
	}
	var found []netip.Addr
	for _, slice := range slices.Items {
		for _, e := range slice.Endpoints {
			if e.Conditions.Ready && (name.host == "" || name.host == e.Hostname) {
				found = append(found, e.Addresses...)
			}
		}
	}
	return found, nil
}
