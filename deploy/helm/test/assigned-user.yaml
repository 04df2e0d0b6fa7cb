# Like OpenShift, gives a user without an account to each pod that names none.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: assigned-user}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  matchConditions: [{name: no-user, expression: "!has(object.spec.securityContext.runAsUser)"}]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >
          [JSONPatch{op: "add", path: "/spec/securityContext/runAsUser", value: 1000680000},
           JSONPatch{op: "add", path: "/spec/securityContext/fsGroup", value: 1000680000}]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: assigned-user}
spec: {policyName: assigned-user}
