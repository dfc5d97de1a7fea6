# The proxy and the mirrors. Who needs one of them takes the other out of `resources` and `configMapGenerator`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mirrorpid
resources:
  - proxy.yaml
  - mirrors.yaml
  - admin.yaml
images:
  - name: mirrorpid
    newName: registry.example/mirrorpid
    newTag: 0.3.0
# The names get a hash of the contents: a changed configuration replaces the pods, one after the other.
configMapGenerator:
  - name: mirrorpid-proxy
    files: [mirrorpid.yaml=proxy-config.yaml]
  - name: mirrorpid-mirrors
    files: [mirrorpid.yaml=mirrors-config.yaml]
