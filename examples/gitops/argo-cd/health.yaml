# A patch for Argo CD's configuration, so that it shows the health of Antipode's resources:
#   kubectl -n argocd patch configmap argocd-cm --patch-file health.yaml
data:
  resource.customizations.health.antipode.dev_DRScenario: &health |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "waiting for Antipode to observe the spec" }
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    if conditions.Stalled ~= nil then
      return { status = "Degraded", message = conditions.Stalled.message }
    end
    if conditions.Reconciling ~= nil then
      return { status = "Progressing", message = conditions.Reconciling.message }
    end
    if status.phase == "Suspended" then
      return { status = "Suspended", message = "spec.suspend is true" }
    end
    if conditions.Ready ~= nil and conditions.Ready.status ~= "True" then
      return { status = "Degraded", message = conditions.Ready.message }
    end
    return { status = "Healthy", message = status.message }
  resource.customizations.health.antipode.dev_DRExecution: *health
  resource.customizations.health.antipode.dev_RegionHealth: *health
