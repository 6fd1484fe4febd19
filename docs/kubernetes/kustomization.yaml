# kubectl apply -k docs/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - access.yaml
  - queues.yaml
  - user-info-policy.yaml
  - queue-policy.yaml
  - deployment.yaml
images:
  - name: ganger
    newName: ganger # the repository that you pushed the image to
