package leave

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"time"
)

const (
	accountDir     = "/var/run/secrets/kubernetes.io/serviceaccount/"
	requestTimeout = 30 * time.Second
	// deletionTimeout exceeds the chart's default grace period. A pod on an unreachable node is never removed.
	deletionTimeout = 90 * time.Second
	// overdue is the time after its grace period at which a pod is assumed to be on such a node.
	overdue      = 30 * time.Second
	pollInterval = 250 * time.Millisecond
)

var (
	errNotFound  = errors.New("not found")
	errJobActive = errors.New("cannot cancel the scale-down Job, which may still remove members")
)

// kubernetes is a client of the API server. It sends only GET and DELETE requests, which do not justify linking client-go.
type kubernetes struct {
	client                   *http.Client
	token                    string
	sets, pods, jobs, claims string // URLs of the collections, with a trailing slash
}

// object holds the relevant fields of a StatefulSet, a pod or a Job.
type object struct {
	Metadata struct {
		DeletionTimestamp time.Time // the end of the grace period
		Annotations       map[string]string
	}
	Spec struct {
		Replicas   int
		Template   *object
		Containers []struct{ Image string }
	}
	Status struct{ Conditions []condition }
}

type condition struct{ Type, Status string }

// inCluster returns a client that uses the service account of this pod.
func inCluster() (*kubernetes, error) {
	files := map[string]string{}
	for _, name := range []string{"token", "namespace", "ca.crt"} {
		text, err := os.ReadFile(accountDir + name)
		if err != nil {
			return nil, err
		}
		files[name] = string(text)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(files["ca.crt"]))
	base := "https://" + net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	return &kubernetes{
		client: &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		token:  files["token"],
		sets:   base + "/apis/apps/v1/namespaces/" + files["namespace"] + "/statefulsets/",
		jobs:   base + "/apis/batch/v1/namespaces/" + files["namespace"] + "/jobs/",
		claims: base + "/api/v1/namespaces/" + files["namespace"] + "/persistentvolumeclaims/",
		pods:   base + "/api/v1/namespaces/" + files["namespace"] + "/pods/",
	}, nil
}

// call sends a request, and decodes the response into result unless that is nil.
func (k *kubernetes) call(ctx context.Context, method, url string, result *object) error {
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	response, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close() //nolint:errcheck // the body is only read
	switch text, err := io.ReadAll(response.Body); {
	case response.StatusCode == http.StatusNotFound:
		return errNotFound
	case response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: %s: %s", method, url, response.Status, text)
	case err != nil || result == nil:
		return err
	default:
		return json.Unmarshal(text, result)
	}
}

// state compares the running StatefulSet with a revision.
func (k *kubernetes) state(ctx context.Context, r revision) (state, error) {
	var set object
	set.Spec.Replicas = r.replicas // an interrupted replace may have left pods without a StatefulSet
	if err := k.call(ctx, http.MethodGet, k.sets+r.name, &set); err != nil && !errors.Is(err, errNotFound) {
		return state{}, err
	}
	s := state{pods: make([]pod, set.Spec.Replicas), quorum: set.Metadata.Annotations["troupe/quorum"]}
	edited := false // by kubectl set image, which does not change the checksum
	if t := set.Spec.Template; t != nil {
		s.foreign = s.quorum == ""
		edited = t.Metadata.Annotations["checksum/pod"] == r.checksum && t.Spec.Containers[0].Image != r.image
	}
	if set.Spec.Template == nil || set.Spec.Replicas == 0 {
		claim := "data-" + r.podName(2*r.replicas-1)
		if err := k.call(ctx, http.MethodGet, k.claims+claim, nil); err == nil {
			s.excessVolume = claim
		} else if !errors.Is(err, errNotFound) {
			return state{}, err
		}
	}
	for i := range s.pods {
		var p object
		if err := k.call(ctx, http.MethodGet, k.pods+r.podName(i), &p); errors.Is(err, errNotFound) {
			continue
		} else if err != nil {
			return state{}, err
		}
		s.pods[i] = pod{
			ready:    p.Metadata.DeletionTimestamp.IsZero() && slices.Contains(p.Status.Conditions, condition{"Ready", "True"}),
			outdated: edited || p.Metadata.Annotations["checksum/pod"] != r.checksum,
		}
	}
	return s, nil
}

// replace deletes pods so that the rollback creates them again. It also deletes the StatefulSet, which would recreate them from the
// outdated template. The volumes and the other pods remain, and the StatefulSet that Helm creates next adopts them.
func (k *kubernetes) replace(ctx context.Context, r revision, pods []string) error {
	// A pod that is stuck in termination cannot be adopted, and would keep the new StatefulSet from creating the pods after it. A first
	// deletion detects that while the old StatefulSet still exists.
	if err := k.remove(ctx, k.pods, "Background", pods...); err != nil {
		return err
	}
	for i := range r.replicas {
		if err := k.awaitDeletion(ctx, k.pods, r.podName(i)); err != nil {
			return err
		}
	}
	if err := k.remove(ctx, k.sets, "Orphan", r.name); err != nil {
		return err
	}
	return k.remove(ctx, k.pods, "Background", pods...)
}

// remove deletes objects of one collection with a propagation policy, and waits until they are gone.
func (k *kubernetes) remove(ctx context.Context, collection, policy string, names ...string) error {
	for _, name := range names {
		if err := k.call(ctx, http.MethodDelete, collection+name+"?propagationPolicy="+policy, nil); err != nil && !errors.Is(err, errNotFound) {
			return err
		}
	}
	return k.awaitDeletion(ctx, collection, names...)
}

// awaitDeletion waits until none of the objects is terminating.
func (k *kubernetes) awaitDeletion(ctx context.Context, collection string, names ...string) error {
	ctx, cancel := context.WithTimeout(ctx, deletionTimeout)
	defer cancel()
	for tick := time.Tick(pollInterval); len(names) > 0; {
		var o object
		switch err := k.call(ctx, http.MethodGet, collection+names[0], &o); {
		case err != nil && !errors.Is(err, errNotFound):
			return fmt.Errorf("wait for the deletion of %s: %w", names[0], err)
		case o.Metadata.DeletionTimestamp.IsZero():
			names = names[1:]
		case collection == k.pods && time.Since(o.Metadata.DeletionTimestamp) > overdue:
			return fmt.Errorf("%s is stuck in termination", names[0])
		default:
			<-tick
		}
	}
	return nil
}

// cancelJob deletes a Job and its pods. A Job that has failed is kept for its log. The error wraps errJobActive if an unfinished Job
// is known to remain.
func (k *kubernetes) cancelJob(ctx context.Context, name string) error {
	var job object
	err := k.call(ctx, http.MethodGet, k.jobs+name, &job)
	if errors.Is(err, errNotFound) || slices.Contains(job.Status.Conditions, condition{"Failed", "True"}) {
		return nil
	} else if err != nil {
		return err
	}
	err = k.remove(ctx, k.jobs, "Foreground", name)
	if err != nil && !slices.Contains(job.Status.Conditions, condition{"Complete", "True"}) {
		return fmt.Errorf("%w: %w", errJobActive, err)
	}
	return err
}
