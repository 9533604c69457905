//go:build ignore

package main

// This takes the place of client.go for 3.4.

import (
	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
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
