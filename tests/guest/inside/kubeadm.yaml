# A control plane for one emulated processor: few controllers, and little periodic work.
# node.py appends `kubernetesVersion` and `etcd` to the last document.
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock", taints: []}
skipPhases: [preflight, bootstrap-token, addon, show-join-command]
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [192.0.2.1]
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
featureGates: {KubeletCrashLoopBackOffMax: true}
crashLoopBackOff: {maxContainerRestartPeriod: 20s}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
imageRepository: registry.example
encryptionAlgorithm: ECDSA-P256
apiServer:
  # The images of these three programs are empty, so they get their files from the node.
  extraVolumes: &programs
    - {name: programs, hostPath: /supplies/bin, mountPath: /usr/local/bin, readOnly: true}
    - {name: lib, hostPath: /usr/lib, mountPath: /lib, readOnly: true}
    - {name: lib64, hostPath: /usr/lib64, mountPath: /lib64, readOnly: true}
  extraEnvs: &fewer-collections
    - {name: GOGC, value: "400"}
  extraArgs:
    # Without the cache, each list comes from the store that is tested.
    - {name: watch-cache, value: "false"}
    - {name: enable-priority-and-fairness, value: "false"}
controllerManager:
  extraVolumes: *programs
  extraEnvs: *fewer-collections
  extraArgs:
    - {name: leader-elect, value: "false"}
    - {name: node-monitor-grace-period, value: 10m}
    - name: controllers
      value: statefulset,disruption,endpointslice,persistentvolume-binder,pvc-protection,serviceaccount,nodelifecycle
scheduler:
  extraVolumes: *programs
  extraEnvs: *fewer-collections
  extraArgs:
    - {name: leader-elect, value: "false"}
