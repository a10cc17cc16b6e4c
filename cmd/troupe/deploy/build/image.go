package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// These types are the required subset of the OCI image specification (https://github.com/opencontainers/image-spec).
type (
	imageConfig struct {
		Created      time.Time   `json:"created"`
		Architecture string      `json:"architecture"`
		OS           string      `json:"os"`
		Config       imageRun    `json:"config"`
		RootFS       imageRootFS `json:"rootfs"`
	}
	imageRun struct {
		User         string              `json:"User"`
		ExposedPorts map[string]struct{} `json:"ExposedPorts"`
		Env          []string            `json:"Env"`
		Entrypoint   []string            `json:"Entrypoint"`
		Cmd          []string            `json:"Cmd"`
		Volumes      map[string]struct{} `json:"Volumes"`
		StopSignal   string              `json:"StopSignal"`
	}
	imageRootFS struct {
		Type    string   `json:"type"`
		DiffIDs []string `json:"diff_ids"`
	}
	descriptor struct {
		MediaType   string            `json:"mediaType"`
		Digest      string            `json:"digest"`
		Size        int               `json:"size"`
		Annotations map[string]string `json:"annotations,omitempty"`
	}
)

// image writes the container image that the Dockerfile describes. The archive is an OCI layout, plus the manifest.json that older
// versions of docker load require.
func (r *release) image(w io.Writer, arch string, program []byte) error {
	dockerfile, err := os.ReadFile(filepath.Join(r.root, "Dockerfile"))
	if err != nil {
		return err
	}
	run, err := runOf(string(dockerfile))
	if err != nil {
		return err
	}
	const anyUser, data = 65532, 0o1777
	layer, err := tarOf("", []entry{
		{name: "data/", mode: data, owner: anyUser}, {name: "usr/local/bin/troupe", mode: 0o755, content: program},
	}, r.made)
	if err != nil {
		return err
	}
	packed, err := gzipped(layer)
	if err != nil {
		return err
	}
	var files []entry
	blob := func(mediaType string, content []byte) descriptor {
		d := descriptor{MediaType: mediaType, Digest: digest(content), Size: len(content)}
		files = append(files, entry{name: blobName(d), mode: 0o644, content: content})
		return d
	}
	config := blob("application/vnd.oci.image.config.v1+json", document(imageConfig{
		Created: r.made, Architecture: arch, OS: "linux", Config: run, RootFS: imageRootFS{"layers", []string{digest(layer)}},
	}))
	layers := []descriptor{blob("application/vnd.oci.image.layer.v1.tar+gzip", packed)}
	const manifestType = "application/vnd.oci.image.manifest.v1+json"
	manifest := blob(manifestType, document(map[string]any{
		"schemaVersion": 2, "mediaType": manifestType, "config": config, "layers": layers,
	}))
	name := "troupe:" + r.version
	manifest.Annotations = map[string]string{
		"io.containerd.image.name": "docker.io/library/" + name, "org.opencontainers.image.ref.name": r.version,
	}
	files = append(files,
		entry{name: "oci-layout", mode: 0o644, content: document(map[string]string{"imageLayoutVersion": "1.0.0"})},
		entry{name: "index.json", mode: 0o644, content: document(map[string]any{
			"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": []descriptor{manifest},
		})},
		entry{name: "manifest.json", mode: 0o644, content: document([]map[string]any{
			{"Config": blobName(config), "RepoTags": []string{name}, "Layers": []string{blobName(layers[0])}},
		})})
	archive, err := tarOf("", files, r.made)
	if err != nil {
		return err
	}
	_, err = w.Write(archive)
	return err
}

func digest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

func blobName(d descriptor) string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

func document(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // cannot happen: callers pass only values that can be encoded
	}
	return text
}

// runOf parses the run configuration of a Dockerfile's last stage, so that this command and docker build create the same image.
func runOf(dockerfile string) (run imageRun, err error) {
	_, last, ok := strings.Cut(dockerfile, "\nFROM scratch\n")
	if !ok {
		return run, errors.New("the Dockerfile has no FROM scratch stage")
	}
	run.ExposedPorts, run.Volumes = map[string]struct{}{}, map[string]struct{}{}
	for line := range strings.SplitSeq(strings.ReplaceAll(last, "\\\n", " "), "\n") {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		rest = strings.TrimSpace(rest)
		switch word {
		case "", "#", "COPY":
		case "USER":
			run.User = rest
		case "VOLUME":
			run.Volumes[rest] = struct{}{}
		case "STOPSIGNAL":
			run.StopSignal = rest
		case "EXPOSE":
			for _, port := range strings.Fields(rest) {
				run.ExposedPorts[port+"/tcp"] = struct{}{}
			}
		case "ENTRYPOINT":
			err = errors.Join(err, json.Unmarshal([]byte(rest), &run.Entrypoint))
		case "CMD":
			err = errors.Join(err, json.Unmarshal([]byte(rest), &run.Cmd))
		case "ENV":
			run.Env = append(run.Env, variables(rest)...)
		default:
			err = errors.Join(err, fmt.Errorf("unsupported Dockerfile instruction %q", line))
		}
	}
	return run, err
}

// variables parses the arguments of an ENV instruction: NAME=value NAME="several words" ….
func variables(line string) (all []string) {
	for line = strings.TrimSpace(line); line != ""; line = strings.TrimSpace(line) {
		name, rest, _ := strings.Cut(line, "=")
		end := " "
		if strings.HasPrefix(rest, `"`) {
			rest, end = rest[1:], `"`
		}
		var value string
		value, line, _ = strings.Cut(rest, end)
		all = append(all, name+"="+value)
	}
	return all
}
