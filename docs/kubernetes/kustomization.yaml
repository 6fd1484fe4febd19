# kubectl apply -k docs/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - access.yaml
  - queues.yaml
  - user-info-policy.yaml
  - queue-policy.yaml
  - tenant-policy.yaml
  # - route-policy.yaml # add this on Kubernetes 1.36 or later
  - deployment.yaml
  - disruption-budget.yaml
images:
  - name: ganger
    newName: ganger # the repository that you pushed the image to
configMapGenerator:
  - name: settings
    options:
      annotations: { config.kubernetes.io/local-config: "true" } # not sent to the cluster
    literals:
      # The values of schedulerName that ganger serves, such as ganger,yunikorn,volcano. The first
      # names the Lease. Never list the name of another scheduler that runs in the cluster.
      - schedulerNames=ganger
replacements:
  - source: { kind: ConfigMap, name: settings, fieldPath: data.schedulerNames }
    targets:
      - select: { kind: Deployment, name: ganger }
        fieldPaths: ["spec.template.spec.containers.[name=ganger].args.1"]
        options: { delimiter: "=", index: 1 }
      - select: { kind: ValidatingAdmissionPolicy, name: ganger-queue }
        fieldPaths: ["spec.variables.[name=isServed].expression"]
        options: { delimiter: "'", index: 1 }
      - select: { kind: ValidatingAdmissionPolicy, name: ganger-user-info }
        fieldPaths: ["spec.variables.[name=names].expression"]
        options: { delimiter: "'", index: 1 }
      - select: { kind: MutatingAdmissionPolicy, name: ganger-route }
        fieldPaths:
          [spec.matchConditions.0.expression, "spec.variables.[name=scheduler].expression"]
        options: { delimiter: "'", index: 1 }
      - select: { kind: ValidatingAdmissionPolicy, name: ganger-tenant }
        fieldPaths: ["spec.variables.[name=isServed].expression"]
        options: { delimiter: "'", index: 1 }
  - source:
      {
        kind: ConfigMap,
        name: settings,
        fieldPath: data.schedulerNames,
        options: { delimiter: "," },
      }
    targets:
      - select: { kind: Role, name: ganger }
        fieldPaths: [rules.2.resourceNames.0]
