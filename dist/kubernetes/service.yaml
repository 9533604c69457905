# Gives each member its name: etcdpp-0.etcdpp.NAMESPACE.svc, and so on.
apiVersion: v1
kind: Service
metadata:
  name: etcdpp
spec:
  clusterIP: None
  # A member becomes ready only after the others have reached it by its name.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: etcdpp}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
