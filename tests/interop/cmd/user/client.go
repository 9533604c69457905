package main

// What main.go needs of the client, whose import path has changed with 3.5.

import (
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

type (
	client = clientv3.Client
	config = clientv3.Config
)

var (
	newClient  = clientv3.New
	withPrefix = clientv3.WithPrefix
	withRev    = clientv3.WithRev
	compare    = clientv3.Compare
	version    = clientv3.Version
	opPut      = clientv3.OpPut
	newSession = concurrency.NewSession
	newMutex   = concurrency.NewMutex
)
