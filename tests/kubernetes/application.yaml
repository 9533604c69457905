# The contents of a namespace. $name is its name, and $Kind that of its custom resources.
apiVersion: v1
kind: PersistentVolume
metadata: {name: $name-kept}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  csi: {driver: disks.example.com, volumeHandle: $name-kept}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $name-dropped}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  csi: {driver: disks.example.com, volumeHandle: $name-dropped}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kept}
spec: {volumeName: $name-kept, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: dropped}
spec: {volumeName: $name-dropped, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Secret
metadata: {name: database}
stringData: {password: swordfish}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: web}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: database}
spec:
  selector: {matchLabels: {app: database}}
  template:
    metadata: {labels: {app: database}}
    spec: {containers: [{name: database, image: database}]}
  volumeClaimTemplates:
  - metadata: {name: files}
    spec: {storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: report}
spec:
  template:
    spec: {restartPolicy: Never, containers: [{name: report, image: report}]}
---
apiVersion: example.com/v1
kind: $Kind
metadata: {name: first}
spec: {colour: blue}
---
apiVersion: example.com/v1
kind: $Kind
metadata: {name: second}
spec: {colour: green}
