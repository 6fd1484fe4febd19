# Generated from the Helm chart by `npm run manifests`.
# Two replicas: one schedules, the other takes over within seconds when it is gone.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ganger
  namespace: ganger
spec:
  replicas: 2
  selector:
    matchLabels: { app: ganger }
  template:
    metadata:
      labels: { app: ganger }
    spec:
      serviceAccountName: ganger
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: ganger }
      containers:
        - name: ganger
          image: "ganger:0.9.0"
          args:
            - kubernetes
            - --scheduler-name=ganger
            - --listen=0.0.0.0:9180
            - --pod-start-timeout=30m
            - --start-gate=fit
            - --log-level=info
            - --log-format=text
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: NODE_OPTIONS # keep this at about 80% of the memory limit
              value: --max-old-space-size=1640
          ports:
            - { name: http, containerPort: 9180 }
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
