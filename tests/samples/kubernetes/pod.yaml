apiVersion: v1
kind: Pod
metadata:
  annotations:
    note: |-
      first line
      second line: "quoted"
  creationTimestamp: "2026-05-17T08:15:30Z"
  generation: 4
  labels:
    app: ledger
    tier: back
  managedFields:
  - apiVersion: v1
    fieldsType: FieldsV1
    fieldsV1:
      f:metadata: {}
    manager: kubectl
    operation: Update
  name: ledger
  namespace: billing
  uid: 0b7e41d2-0000-4000-8000-000000000042
spec:
  containers:
  - image: example/ledger:2.1
    livenessProbe:
      httpGet:
        path: /livez
        port: 9090
      periodSeconds: 5
    name: ledger
    ports:
    - containerPort: 9090
      protocol: TCP
    resources:
      limits:
        cpu: 250m
        memory: 128Mi
  nodeName: node-2
status:
  phase: Running
  podIP: 192.0.2.7
