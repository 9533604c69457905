// Command types writes libs/tools/kubernetes/src/types.txt: the kinds of objects that an API server stores, and their
// protobuf messages. Run it again for a new version of Kubernetes:
//
//	cd tests/interop/kubernetes && go run ./cmd/types > ../../../libs/tools/kubernetes/src/types.txt
//
// The tags of Kubernetes' own Go types tell what a schema in protobuf does not: the name of a field in YAML, whether it
// is a pointer, and whether it is left out when it is empty.
package main

import (
	"fmt"
	"log"
	"os"
	"reflect"
	"runtime/debug"
	"sort"
	"strconv"
	"strings"

	"etcdpp.test/interop/kubernetes/objects"
)

// protoMessage is what generated messages have. Lists with a name of their own, such as ExtraValue, have it too.
type protoMessage interface{ Unmarshal([]byte) error }

var isMessage = reflect.TypeFor[protoMessage]()

// Folders of Go packages and the names that their messages have in protobuf.
var packages = strings.NewReplacer("k8s.io/apiextensions-apiserver/", "apiextensions_apiserver.", "k8s.io/kube-aggregator/", "kube_aggregator.",
	"k8s.io/", "", "/", ".")

func messageName(t reflect.Type) string { return packages.Replace(t.PkgPath()) + "." + t.Name() }

type tables struct {
	lines map[string][]string
}

// typeName describes the values of a field, and adds the messages among them to the tables.
func (all *tables) typeName(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Name() != "" && reflect.PointerTo(t).Implements(isMessage) {
		all.add(t)
		return messageName(t)
	}
	switch t.Kind() {
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return "bytes"
		}
		return "[]" + all.typeName(t.Elem())
	case reflect.Map:
		return "{}" + all.typeName(t.Elem())
	case reflect.Float64:
		return "double"
	case reflect.String, reflect.Bool, reflect.Int32, reflect.Int64:
		return t.Kind().String()
	}
	log.Fatalf("%v: fields of this type are not supported", t)
	return ""
}

// presence says when the field is written: see the comment at the top of the table.
func presence(field reflect.StructField, options string) string {
	kind := field.Type.Kind()
	empty := strings.Contains(options, "omitempty") && kind != reflect.Struct || strings.Contains(options, "omitzero")
	switch {
	case field.Anonymous && (field.Tag.Get("json") == "" || strings.HasPrefix(field.Tag.Get("json"), ",")):
		return "<"
	case kind == reflect.Pointer && empty:
		return "*"
	case kind == reflect.Pointer:
		return "!"
	case empty:
		return "?"
	}
	return "="
}

func (all *tables) add(t reflect.Type) {
	name := messageName(t)
	if _, known := all.lines[name]; known {
		return
	}
	all.lines[name] = nil
	if t.Kind() != reflect.Struct {
		all.lines[name] = []string{"1<items []" + all.typeName(t.Elem())}
		return
	}
	// The messages of these types are written by hand.
	switch t.Name() {
	case "Quantity":
		all.lines[name] = []string{"1=string string"}
		return
	case "Time", "MicroTime":
		all.lines[name] = []string{"1=seconds int64", "2=nanos int32"}
		return
	}
	type line struct {
		number int
		text   string
	}
	var lines []line
	for i := range t.NumField() {
		field := t.Field(i)
		tag := strings.Split(field.Tag.Get("protobuf"), ",")
		if len(tag) < 2 {
			continue
		}
		number, err := strconv.Atoi(tag[1])
		if err != nil {
			log.Fatalf("%v.%s: %v", t, field.Name, err)
		}
		json, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		if json == "" || json == "-" {
			json = strings.ToLower(field.Name[:1]) + field.Name[1:]
		}
		lines = append(lines, line{number, fmt.Sprintf("%d%s%s %s", number, presence(field, options), json, all.typeName(field.Type))})
	}
	sort.Slice(lines, func(i, j int) bool { return lines[i].number < lines[j].number })
	for _, each := range lines {
		all.lines[name] = append(all.lines[name], each.text)
	}
}

func version() string {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if module.Path == "k8s.io/api" {
			return strings.Replace(module.Version, "v0.", "1.", 1)
		}
	}
	return "?"
}

func main() {
	all := tables{lines: map[string][]string{}}
	var kinds []string
	for _, kind := range objects.Kinds() {
		all.add(kind.Type)
		kinds = append(kinds, fmt.Sprintf("kind %s %s %s\n", kind.APIVersion, kind.Kind, messageName(kind.Type)))
	}
	fmt.Fprintf(os.Stdout, `# The objects of Kubernetes %s, as its API server stores them. Written by tests/interop/kubernetes/cmd/types; do not
# edit. The facts come from the Go types of k8s.io/api, apiextensions-apiserver and kube-aggregator (Apache License 2.0).
#
# kind <apiVersion> <kind> <message>
# message <name>, and then for each of its fields: <number><presence><name in YAML> <type>
#
# Presence: = always written, ? left out when empty, * a pointer that is left out when absent, ! a pointer that is null
# when absent, < the fields of the message stand in the place of the field.
`, version())
	for _, kind := range kinds {
		fmt.Print(kind)
	}
	names := make([]string, 0, len(all.lines))
	for name := range all.lines {
		names = append(names, name)
	}
	sort.Strings(names)
	for _, name := range names {
		fmt.Printf("message %s\n", name)
		for _, line := range all.lines[name] {
			fmt.Println(line)
		}
	}
}
