package pods

import (
	"context"
	"errors"

	"soak/campaign/internal/jobs"
	"soak/drivers/kubectl"
)

// Options say where and how the pods are made.
type Options = jobs.Options

// Status is how far a Job is.
type Status = jobs.Status

// Session is the Jobs of one campaign, gate or hunt.
type Session = jobs.Session

// Refused reports whether the work cannot be done until the user changes something, such as the
// image or a permission.
func Refused(err error) bool {
	_, is := errors.AsType[*jobs.Refusal](err)
	return is
}

// order is some work, and the pods that are to do it. Each kind of series embeds one.
type order struct {
	work jobs.Work
	on   Options
}

func (o *order) manifest(units []int) ([]byte, error) {
	return jobs.New(o.work, o.on, o.on.Namespace).Manifest(units)
}

// Open reaches the cluster, and changes nothing there.
func (o *order) Open(ctx context.Context) (*Session, error) {
	client, err := kubectl.Open(ctx, o.on.Context, o.on.Namespace)
	if err == nil {
		client, err = client.WithNamespace(ctx)
	}
	if errors.Is(err, kubectl.ErrMissing) {
		return nil, jobs.Refuse(err.Error(), "--on kubernetes reaches the cluster through it")
	}
	if err != nil {
		return nil, jobs.Refuse(err.Error(), "kubectl config get-contexts lists what --context takes")
	}
	s := jobs.New(o.work, o.on, client.Namespace)
	if err := s.Open(ctx, client); err != nil {
		return nil, err
	}
	return s, nil
}
