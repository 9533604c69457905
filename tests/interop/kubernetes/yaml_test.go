// Package kubernetes compares the YAML of mvccdump with that of Kubernetes' own packages.
package kubernetes

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"sigs.k8s.io/yaml"

	"etcdpp.test/interop/kubernetes/objects"
)

func number(name string, otherwise int64) int64 {
	if text := os.Getenv(name); text != "" {
		value, err := strconv.ParseInt(text, 0, 64)
		if err != nil {
			panic(name + ": " + err.Error())
		}
		return value
	}
	return otherwise
}

// writeDatabase writes a database as etcd does, with one key for each value.
func writeDatabase(t *testing.T, path string, values [][]byte) {
	t.Helper()
	database, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	err = database.Update(func(tx *bolt.Tx) error {
		for _, name := range strings.Fields("alarm auth authRoles authUsers cluster key lease members members_removed meta") {
			if _, err := tx.CreateBucket([]byte(name)); err != nil {
				return err
			}
		}
		bucket := tx.Bucket([]byte("key"))
		err := tx.Bucket([]byte("meta")).Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, 1))
		for i, value := range values {
			if err != nil {
				return err
			}
			revision := uint64(i) + 2
			row := binary.BigEndian.AppendUint64(nil, revision)
			row = append(append(row, '_'), make([]byte, 8)...)
			kv := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), fmt.Appendf(nil, "/registry/%08d", i))
			for field, number := range map[protowire.Number]uint64{2: revision, 3: revision, 4: 1} {
				kv = protowire.AppendVarint(protowire.AppendTag(kv, field, protowire.VarintType), number)
			}
			err = bucket.Put(row, protowire.AppendBytes(protowire.AppendTag(kv, 5, protowire.BytesType), value))
		}
		return err
	})
	if err == nil {
		err = database.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// shown returns the documents that mvccdump prints.
func shown(t *testing.T, values [][]byte) []string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	writeDatabase(t, path, values)
	command := exec.Command(os.Getenv("MVCCDUMP"), "ls", "-o", "yaml", "--show-secrets", path)
	var complaints bytes.Buffer
	command.Stderr = &complaints
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%v: %v: %s", command, err, complaints.String())
	}
	documents := strings.Split(string(out), "\n---\n")
	if len(documents) != len(values) {
		t.Fatalf("mvccdump prints %d documents for %d objects", len(documents), len(values))
	}
	for i := range documents[:len(documents)-1] {
		documents[i] += "\n"
	}
	return documents
}

// kubectlYAML returns what kubectl prints for an object. It sorts names in a way that has circles: 08 comes before 0x, 0x
// before 2, and 2 before 08. The order is then another one each time, and ours is one of them.
func kubectlYAML(t *testing.T, object any, ours string) string {
	t.Helper()
	const tries = 100
	var text []byte
	for range tries {
		var err error
		if text, err = yaml.Marshal(object); err != nil {
			t.Fatal(err)
		}
		if string(text) == ours {
			break
		}
	}
	return string(text)
}

func firstDifference(ours, theirs string) string {
	a, b := strings.Split(ours, "\n"), strings.Split(theirs, "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("line %d\nours:   %q\ntheirs: %q\nbefore: %q", i+1, a[i], b[i], a[max(0, i-3):i])
		}
	}
	return fmt.Sprintf("%d lines instead of %d", len(a), len(b))
}

// TestObjectsOfAllKinds fills objects with random values. What mvccdump prints must be what kubectl prints, and must lead
// to the same object.
func TestObjectsOfAllKinds(t *testing.T) {
	if os.Getenv("MVCCDUMP") == "" {
		t.Fatal("MVCCDUMP must name the program mvccdump")
	}
	seed, each := number("KUBERNETES_SEED", 1), int(number("KUBERNETES_N", 5))
	t.Logf("KUBERNETES_SEED=%d KUBERNETES_N=%d", seed, each)
	scheme := objects.Scheme()
	serializer := protobuf.NewSerializer(scheme, scheme)
	filler := newFiller(seed)
	kinds := objects.Kinds()
	if len(kinds) < 100 {
		t.Fatalf("there are only %d kinds", len(kinds))
	}
	var stored [][]byte
	var expected []runtime.Object
	for _, kind := range kinds {
		for range each {
			object := reflect.New(kind.Type).Interface().(runtime.Object)
			filler.Fill(object)
			object.GetObjectKind().SetGroupVersionKind(schema.FromAPIVersionAndKind(kind.APIVersion, kind.Kind))
			var value bytes.Buffer
			if err := serializer.Encode(object, &value); err != nil {
				t.Fatalf("%s %s: %v", kind.APIVersion, kind.Kind, err)
			}
			// The wire format does not keep everything, such as the difference between an empty list and none.
			decoded := reflect.New(kind.Type).Interface().(runtime.Object)
			if _, _, err := serializer.Decode(value.Bytes(), nil, decoded); err != nil {
				t.Fatalf("%s %s: %v", kind.APIVersion, kind.Kind, err)
			}
			decoded.GetObjectKind().SetGroupVersionKind(schema.FromAPIVersionAndKind(kind.APIVersion, kind.Kind))
			stored = append(stored, value.Bytes())
			expected = append(expected, decoded)
		}
	}
	for i, ours := range shown(t, stored) {
		kind := kinds[i/each]
		again := reflect.New(kind.Type).Interface().(runtime.Object)
		if err := yaml.Unmarshal([]byte(ours), again); err != nil {
			t.Errorf("%s %s: %v", kind.APIVersion, kind.Kind, err)
			continue
		}
		if theirs := kubectlYAML(t, expected[i], ours); ours != theirs {
			t.Errorf("%s %s, object %d: %s", kind.APIVersion, kind.Kind, i, firstDifference(ours, theirs))
		}
		if !equality.Semantic.DeepEqual(again, expected[i]) {
			t.Errorf("%s %s, object %d: the object that comes from our YAML is another one", kind.APIVersion, kind.Kind, i)
		}
	}
	t.Logf("%d objects of %d kinds", len(stored), len(kinds))
}

// TestStrings compares only strings: many more of them, and in all places of a document.
func TestStrings(t *testing.T) {
	filler := newFiller(number("KUBERNETES_SEED", 1))
	var stored [][]byte
	var expected []any
	for range 2000 {
		object := map[string]any{"apiVersion": "example.com/v1", "kind": "Widget"}
		for range 5 {
			var name, text, item string
			filler.Fill(&name)
			filler.Fill(&text)
			filler.Fill(&item)
			if name != "apiVersion" && name != "kind" {
				object[name] = []any{text, []any{item}, map[string]any{item: text}}
			}
		}
		json, err := jsonOf(object)
		if err != nil {
			t.Fatal(err)
		}
		stored = append(stored, json)
		expected = append(expected, object)
	}
	for i, ours := range shown(t, stored) {
		if theirs := kubectlYAML(t, expected[i], ours); ours != theirs {
			t.Errorf("object %d: %s", i, firstDifference(ours, theirs))
		}
	}
}
