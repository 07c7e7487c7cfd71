# Platform resources: namespaces, a CRD and a PriorityClass.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: { team: storefront }
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop-data
  labels: { team: data }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: promotions.shop.example.com
spec:
  group: shop.example.com
  scope: Namespaced
  names: { kind: Promotion, plural: promotions, singular: promotion }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                code: { type: string }
                percentOff: { type: integer, minimum: 1, maximum: 90 }
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: shop-critical
value: 100000
description: The database and the checkout go first.
