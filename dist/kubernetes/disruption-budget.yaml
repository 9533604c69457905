# `kubectl drain` evicts a member only while the other two are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcdpp
spec:
  minAvailable: 2
  selector:
    matchLabels: {app.kubernetes.io/name: etcdpp}
