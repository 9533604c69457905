//go:build apiserver

// Package apiserver runs the storage layer of kube-apiserver, with its watch cache, against the server under test.
package apiserver

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/storage/storagebackend/factory"

	"etcdpp.test/interop/harness"
)

const (
	prefix      = "/configmaps/"
	objectCount = 3000
	objectBytes = 4000

	streams = `grpc_server_handled_total{grpc_code="OK",grpc_method="RangeStream"`
	chunks  = `grpc_server_msg_sent_total{grpc_method="RangeStream"`
	sent    = `etcd_network_client_grpc_sent_bytes_total`
)

func newObject() runtime.Object { return &corev1.ConfigMap{} }
func newList() runtime.Object   { return &corev1.ConfigMapList{} }
func keyOf(name string) string  { return prefix + "default/" + name }

// fixture has a server, the uncached storage on it, and a record of what was written.
type fixture struct {
	*testing.T
	server  *harness.Server
	config  *storagebackend.ConfigForResource
	direct  storage.Interface
	written map[string]string
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, server: harness.Start(t, harness.Subject(t), harness.Options{}), written: map[string]string{}}
	f.server.ExpectNoClientWarnings(t)
	scheme := runtime.NewScheme()
	f.must(corev1.AddToScheme(scheme))
	wire, version := protobuf.NewSerializer(scheme, scheme), corev1.SchemeGroupVersion
	config := storagebackend.NewDefaultConfig("/registry", serializer.NewCodecFactory(scheme).CodecForVersions(wire, wire, version, version))
	config.Transport.ServerList = []string{f.server.ClientURL}
	f.config = config.ForResource(corev1.Resource("configmaps"))
	direct, destroy, err := factory.Create(*f.config, newObject, newList, prefix)
	f.must(err)
	t.Cleanup(destroy)
	f.direct = direct
	return f
}

func (f *fixture) startCache() storage.Interface {
	cache, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage: f.direct, Versioner: f.direct.Versioner(), Codec: f.config.Codec,
		GroupResource: f.config.GroupResource, ResourcePrefix: prefix, EventsHistoryWindow: 2 * time.Minute,
		NewFunc: newObject, NewListFunc: newList, GetAttrsFunc: storage.DefaultNamespaceScopedAttr,
		KeyFunc: func(object runtime.Object) (string, error) { return keyOf(object.(*corev1.ConfigMap).Name), nil },
	})
	f.must(err)
	f.Cleanup(cache.Stop)
	cached := cacher.NewCacheDelegator(cache, f.direct)
	f.Cleanup(cached.Stop)
	harness.Eventually(f, "the cache is filled", cache.Ready)
	return cached
}

func summary(object *corev1.ConfigMap) string {
	return object.ResourceVersion + " " + object.Data["text"]
}

func (f *fixture) create(name string) {
	object := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name},
		Data:       map[string]string{"text": name + strings.Repeat("x", objectBytes)},
	}
	stored := &corev1.ConfigMap{}
	f.must(f.direct.Create(f.Context(), keyOf(name), object, stored, 0))
	object.ResourceVersion = stored.ResourceVersion
	f.written[name] = summary(object)
}

// checkList makes a consistent list, and compares it with what was written.
func (f *fixture) checkList(from storage.Interface) {
	f.Helper()
	list := &corev1.ConfigMapList{}
	f.must(from.GetList(f.Context(), prefix, storage.ListOptions{Recursive: true, Predicate: storage.Everything}, list))
	listed := map[string]string{}
	for i := range list.Items {
		listed[list.Items[i].Name] = summary(&list.Items[i])
	}
	if len(list.Items) != len(f.written) || !maps.Equal(listed, f.written) {
		f.Fatalf("the list of %d objects differs from the %d that were written", len(list.Items), len(f.written))
	}
}

// metric returns the value of the server's first series that begins with start, or 0.
func (f *fixture) metric(start string) int {
	response, err := http.Get(f.server.ClientURL + "/metrics")
	f.must(err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	f.must(err)
	found := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(start) + `\S* (\S+)$`).FindSubmatch(page)
	if found == nil {
		return 0
	}
	value, err := strconv.ParseFloat(string(found[1]), 64)
	f.must(err)
	return int(value)
}

func TestRangeStreamFillsTheWatchCache(t *testing.T) {
	f := newFixture(t)
	for i := range objectCount {
		f.create(fmt.Sprint("object-", i))
	}

	cached := f.startCache()
	f.checkList(cached)
	if f.metric(streams) != 1 || f.metric(chunks) < 2 {
		t.Fatalf("want one RangeStream of several chunks, got %d with %d chunks", f.metric(streams), f.metric(chunks))
	}
	t.Logf("one RangeStream of %d chunks filled the cache with %d objects", f.metric(chunks), objectCount)

	// The watch must continue at the revision of the stream.
	f.create("later")
	f.must(f.direct.Delete(t.Context(), keyOf("object-7"), newObject(), nil, storage.ValidateAllObjectFunc, nil, storage.DeleteOptions{}))
	delete(f.written, "object-7")
	f.checkList(cached)
	// A fallback to Range, or a list that bypassed the cache, would have sent the objects again.
	if bytes, once := f.metric(sent), objectCount*objectBytes; bytes < once || bytes > once*3/2 {
		t.Fatalf("the server sent %d bytes for objects of %d bytes", bytes, once)
	}

	f.checkList(f.direct)
	if f.metric(streams) != 2 {
		t.Fatalf("want a second RangeStream for the uncached list, got %d in all", f.metric(streams))
	}

	f.server.Kill()
	f.must(f.server.Start())
	f.create("after-the-crash")
	f.checkList(cached)
}
