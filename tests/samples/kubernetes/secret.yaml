apiVersion: v1
data:
  binary: AP/+AQ==
  text: bGVkZ2Vy
kind: Secret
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
type: Opaque
