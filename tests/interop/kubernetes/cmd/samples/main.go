// Command samples records the files in tests/samples/kubernetes. It is run by tests/samples/record.
//
// It writes each object as the API server stores it (.value), and as kubectl prints it (.yaml).
package main

import (
	"bytes"
	"log"
	"os"
	"path/filepath"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"sigs.k8s.io/yaml"
)

const metadata = `
metadata:
  name: ledger
  namespace: billing
  uid: 0b7e41d2-0000-4000-8000-000000000042
  generation: 4
  creationTimestamp: 2026-05-17T08:15:30Z
  labels: {app: ledger, tier: back}
  annotations: {note: "first line\nsecond line: \"quoted\""}
  managedFields:
  - {manager: kubectl, operation: Update, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {"f:metadata": {}}}
`

const pod = `
apiVersion: v1
kind: Pod
spec:
  nodeName: node-2
  containers:
  - name: ledger
    image: example/ledger:2.1
    ports: [{containerPort: 9090, protocol: TCP}]
    livenessProbe: {httpGet: {path: /livez, port: 9090}, periodSeconds: 5}
    resources: {limits: {cpu: 250m, memory: 128Mi}}
status: {phase: Running, podIP: 192.0.2.7}
`

const deployment = `
apiVersion: apps/v1
kind: Deployment
spec:
  replicas: 2
  selector: {matchLabels: {app: ledger}}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}}
  template:
    metadata: {labels: {app: ledger}}
    spec: {containers: [{name: ledger, image: "example/ledger:2.1"}]}
`

const secret = `
apiVersion: v1
kind: Secret
type: Opaque
data: {text: bGVkZ2Vy, binary: AP/+AQ==}
`

const clusterRole = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: viewer}
rules:
- {apiGroups: [""], resources: [pods, services], verbs: [get, watch]}
`

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: samples DIRECTORY")
	}
	folder := os.Args[1]
	check(os.MkdirAll(folder, 0o755))
	record(folder, pod+metadata, &core.Pod{})
	record(folder, deployment+metadata, &apps.Deployment{})
	record(folder, secret+metadata, &core.Secret{})
	record(folder, clusterRole, &rbac.ClusterRole{})
}

func record(folder, manifest string, object runtime.Object) {
	check(yaml.UnmarshalStrict([]byte(manifest), object))
	name := filepath.Join(folder, strings.ToLower(object.GetObjectKind().GroupVersionKind().Kind))

	var stored bytes.Buffer
	scheme := runtime.NewScheme()
	check(protobuf.NewSerializer(scheme, scheme).Encode(object, &stored))
	check(os.WriteFile(name+".value", stored.Bytes(), 0o644))

	printed, err := yaml.Marshal(object)
	check(err)
	check(os.WriteFile(name+".yaml", printed, 0o644))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
