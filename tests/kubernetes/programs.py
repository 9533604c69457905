"""Finds the programs of Kubernetes, or installs them."""

import shutil
import subprocess
import sys

from member import skip

NAMES = ("kube-apiserver", "kube-controller-manager", "kubeadm", "kubectl")
PACKAGES = ("kubernetes-server=1.34", "kubernetes-client=1.34")


def found_in(folder, names):
    """{name: path} if all programs are in the folder, or in PATH if the folder is None."""
    paths = {name: shutil.which(name, path=folder and folder.resolve()) for name in names}
    return paths if all(paths.values()) else None


def kubernetes_programs(named_folder, own_folder, names=NAMES):
    if named_folder:
        return found_in(named_folder, names) or sys.exit(f"{named_folder} must have {', '.join(names)}")
    if paths := found_in(None, names) or found_in(own_folder / "bin", names):
        return paths
    if not shutil.which("micromamba"):
        skip(f"PATH lacks one of {', '.join(names)}, and also micromamba, which would install them")
    command = ["micromamba", "create", "--yes", "--prefix", own_folder, "--channel", "conda-forge", *PACKAGES]
    if subprocess.run(command, check=False).returncode != 0:
        skip(f"micromamba could not install {' and '.join(PACKAGES)}")
    return found_in(own_folder / "bin", names) or sys.exit(f"the packages lack one of {', '.join(names)}")
