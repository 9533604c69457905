package main

import (
	"fmt"
	"iter"
	"path"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/versionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap/snappb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const fieldTable, serviceTable = "fields.tsv", "services.tsv"

// recordSchema lists the fields, enum values and methods in the descriptors of etcd's Go packages.
func recordSchema(out sample) {
	out.line(fieldTable, "file\tmessage\tfield\tnumber\ttype\tlabel\toneof\tpacking")
	out.line(serviceTable, "service\tmethod\trequest\tresponse\tstreaming\tpath")
	for _, file := range []protoreflect.FileDescriptor{
		authpb.File_auth_proto, pb.File_etcdserver_proto, pb.File_raft_internal_proto, pb.File_rpc_proto,
		leasepb.File_lease_proto, membershippb.File_membership_proto, mvccpb.File_kv_proto, raftpb.File_raft_proto,
		snappb.File_snap_proto, v3electionpb.File_v3election_proto, v3lockpb.File_v3lock_proto,
		versionpb.File_version_proto, walpb.File_record_proto,
	} {
		listMessages(out, file.Messages())
		listEnums(out, file.Enums())
		for field := range all(file.Extensions()) {
			out.line(fieldTable, "%s\textend %s\t%s\t%d\t%s\t%s", fileOf(field), field.ContainingMessage().FullName(),
				field.FullName(), field.Number(), field.Kind(), field.Cardinality())
		}
		for service := range all(file.Services()) {
			for method := range all(service.Methods()) {
				out.line(serviceTable, "%s\t%s\t%s\t%s\t%s\t/%[1]s/%[2]s", service.FullName(), method.Name(),
					method.Input().FullName(), method.Output().FullName(), streaming(method))
			}
		}
	}
}

func listMessages(out sample, messages protoreflect.MessageDescriptors) {
	for message := range all(messages) {
		if message.Fields().Len() == 0 {
			out.line(fieldTable, "%s\t%s\t(no fields)", fileOf(message), message.FullName())
		}
		for field := range all(message.Fields()) {
			out.line(fieldTable, "%s\t%s\t%s", fileOf(message), message.FullName(), describeField(field))
		}
		for numbers := range all(message.ReservedRanges()) {
			out.line(fieldTable, "\t%s\t(reserved)\t%d-%d\tRESERVED", message.FullName(), numbers[0], numbers[1]-1)
		}
		for name := range all(message.ReservedNames()) {
			out.line(fieldTable, "\t%s\t(reserved)\t%s\tRESERVED", message.FullName(), name)
		}
		listEnums(out, message.Enums())
		listMessages(out, message.Messages())
	}
}

func listEnums(out sample, enums protoreflect.EnumDescriptors) {
	for enum := range all(enums) {
		for value := range all(enum.Values()) {
			out.line(fieldTable, "%s\t%s\t%s\t%d\tENUM_VALUE", fileOf(enum), enum.FullName(), value.Name(), value.Number())
		}
	}
}

func describeField(field protoreflect.FieldDescriptor) string {
	kind, label, oneof, packing := field.Kind().String(), field.Cardinality().String(), "", ""
	if field.IsPacked() {
		packing = "packed"
	} else if field.IsList() && kind != "message" && kind != "string" && kind != "bytes" {
		packing = "unpacked"
	}
	if field.Message() != nil {
		kind = string(field.Message().FullName())
	} else if field.Enum() != nil {
		kind = "enum " + string(field.Enum().FullName())
	}
	if field.Syntax() == protoreflect.Proto3 && !field.IsList() {
		label = "singular"
	}
	if group := field.ContainingOneof(); group != nil && !group.IsSynthetic() {
		oneof = string(group.Name())
	}
	return fmt.Sprintf("%s\t%d\t%s\t%s\t%s\t%s", field.Name(), field.Number(), kind, label, oneof, packing)
}

func streaming(method protoreflect.MethodDescriptor) string {
	switch {
	case method.IsStreamingClient() && method.IsStreamingServer():
		return "bidi"
	case method.IsStreamingClient():
		return "client-stream"
	case method.IsStreamingServer():
		return "server-stream"
	}
	return "unary"
}

// fileOf returns a name such as "etcdserverpb/rpc.proto".
func fileOf(element protoreflect.Descriptor) string {
	file := element.ParentFile()
	return path.Join(string(file.Package()), path.Base(file.Path()))
}

type descriptorList[T any] interface {
	Len() int
	Get(int) T
}

func all[T any](list descriptorList[T]) iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := range list.Len() {
			if !yield(list.Get(i)) {
				return
			}
		}
	}
}
