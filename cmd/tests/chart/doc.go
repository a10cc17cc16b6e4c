// Package chart tests the Helm chart and kubernetes.yaml against a real Kubernetes API server and its controllers. The tests take the
// place of kubelet: they run each pod as a process with its own mount, network and UTS namespaces. NetworkPolicies are not enforced, and
// Services have no proxy.
//
// The tests need Linux, and helm, kubectl, kube-apiserver, kube-controller-manager, etcd and ip in PATH. All but the rendering tests also
// need root, and are skipped otherwise:
//
//	go test -tags chart ./cmd/tests/chart
//
// The environment variable TROUPE_BINARY names a static binary to test instead of building one. RELEASED_BINARY and RELEASED_CHART name
// the binary and the chart of the last release; the upgrade from that release is skipped without them.
package chart
