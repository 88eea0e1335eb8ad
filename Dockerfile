# Two images, each from a binary that was built already (static, for Linux) or from the source, which needs the network.
#
# The node image. Soak itself builds the first form through the engine's API.
#
#   make build
#   docker build --target prebuilt -t soak-broker .
#   docker build --target release  -t soak-broker .
#
# The runner's image, for Kubernetes: soak and kubectl, and no root. `make image` builds runner-prebuilt.
#
#   docker build --target runner --build-arg COMMIT=$(git rev-parse HEAD) -t soak-runner:1 .

FROM scratch AS prebuilt
COPY bin/broker /broker
# The broker listens on loopback unless told, and no published port would reach that.
ENV SOAK_BROKER_LISTEN=:9092
EXPOSE 9092 9093
ENTRYPOINT ["/broker"]

FROM scratch AS runner-prebuilt
COPY bin/runner/ /usr/local/bin/
USER 65532:65532
ENV PATH=/usr/local/bin HOME=/tmp
WORKDIR /tmp
ENTRYPOINT ["soak"]

FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -o /broker ./cmd/broker

FROM build AS build-runner
# kubectl works with clusters that are one minor version older or newer.
ARG KUBECTL=v1.34.3
RUN url=https://dl.k8s.io/release/$KUBECTL/bin/linux/$(go env GOARCH)/kubectl \
 && curl -fsSL --create-dirs -o /runner/kubectl "$url" \
 && echo "$(curl -fsSL "$url.sha256")  /runner/kubectl" | sha256sum --check \
 && chmod 755 /runner/kubectl
# The context has no .git from which Go could stamp it.
ARG COMMIT
RUN CGO_ENABLED=0 go build -trimpath -ldflags "-X soak/internal/version.commit=$COMMIT" -o /runner/soak ./cmd/soak

FROM scratch AS runner
COPY --from=build-runner /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build-runner /runner/ /usr/local/bin/
USER 65532:65532
ENV PATH=/usr/local/bin HOME=/tmp
WORKDIR /tmp
ENTRYPOINT ["soak"]

FROM scratch AS release
COPY --from=build /broker /broker
ENV SOAK_BROKER_LISTEN=:9092
EXPOSE 9092 9093
ENTRYPOINT ["/broker"]
