package main

import (
	"errors"
	"log"
	"path/filepath"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"etcdpp.test/interop/harness"
)

// A member is a running etcd with a client.
type member struct {
	*clientv3.Client
	server *harness.Server
}

func freePort() int {
	port, listener, err := harness.Listen()
	check(err)
	check(listener.Close())
	return port
}

func freePorts() *harness.Ports { return &harness.Ports{Client: freePort(), Peer: freePort()} }

// prepareSingle prepares the only member of a cluster. It listens on free ports, but advertises fixed URLs that
// nobody dials, so that its ids are the same in every recording.
func prepareSingle(program, directory string, flags ...string) *harness.Server {
	return harness.Prepare(program, harness.Options{
		Name:             "s1",
		DataDir:          directory,
		Ports:            freePorts(),
		AdvertisePeerURL: "http://127.0.0.1:24011",
		Flags:            append(flags, "--advertise-client-urls=http://127.0.0.1:24010", "--initial-cluster-token=sample-a"),
	})
}

func start(server *harness.Server) member {
	check(server.Start())
	await("the cluster and storage versions", func() bool {
		versions, err := server.Versions()
		// etcd 3.5 has no storage version.
		return err == nil && (versions.Cluster == "3.5.0" || strings.HasPrefix(versions.Storage, "3.7"))
	})
	return connect(server, "")
}

// connect logs in as the user, unless the name is empty.
func connect(server *harness.Server, user string) member {
	config := clientv3.Config{Endpoints: []string{server.Endpoint()}, Logger: zap.NewNop()}
	if user != "" {
		config.Username, config.Password = user, password(user)
	}
	return member{must(clientv3.New(config)), server}
}

func password(user string) string { return user + "pw" }

func (m member) stop() {
	m.Close()
	check(m.server.Stop())
}

func (m member) database() string { return filepath.Join(m.server.DataDir, "member/snap/db") }

func (m member) put(key, value string, options ...clientv3.OpOption) {
	must(m.Put(ctx, key, value, options...))
}

func (m member) putIsRefused(key string, expected error) {
	if _, err := m.Put(ctx, key, "refused"); !errors.Is(err, expected) {
		log.Panicf("put %s: expected %v, got %v", key, expected, err)
	}
}

func (m member) delete(key string, options ...clientv3.OpOption) {
	must(m.Delete(ctx, key, options...))
}

func (m member) status() *clientv3.StatusResponse { return must(m.Status(ctx, m.server.Endpoint())) }

func (m member) revision() int64 { return m.status().Header.Revision }

func (m member) compact(revision int64) {
	must(m.Compact(ctx, revision, clientv3.WithCompactPhysical()))
}

// addUser adds a user with a new role.
func (m member) addUser(user, role string) {
	must(m.RoleAdd(ctx, role))
	must(m.UserAdd(ctx, user, password(user)))
	must(m.UserGrantRole(ctx, user, role))
}

func (m member) permit(role, access, key, end string) {
	must(m.RoleGrantPermission(ctx, role, key, end, must(clientv3.StrToPermissionType(access))))
}
