/** The table format for references in well-known custom kinds. Adding a reference takes a row and no code. */

/** One field in which an object of these kinds names another. */
export interface OperatorReference {
  /** The name of the rule. It must be unique and stable. */
  readonly rule: string;
  /** The kinds that have the field, as `Certificate.cert-manager.io`; 'custom kinds' for every custom kind. */
  readonly from: readonly string[];
  /**
   * The path of the reference. The value is a name, `namespace/name`, or an object with `name` and optionally
   * `kind` and `namespace`. In the path, `[*]` matches every item, `*` every field and `*Ref` every field with
   * that suffix. Write a key that contains dots as `annotations["a.b/c"]`.
   */
  readonly path: string;
  /**
   * The possible target kinds. The first is the default if the reference has no `kind`, and a reference to an
   * unlisted kind is ignored. With 'named', the reference specifies `apiVersion` (or `group`) and `kind` itself.
   * With 'sibling', the target is a kind of the same operator, given by the reference's `kind` or by
   * `defaultKind`, in the referrer's API group or its nearest parent group.
   */
  readonly to: readonly string[] | 'named' | 'sibling';
  /** With 'named' and 'sibling': the kind to use if the reference specifies none. */
  readonly defaultKind?: string;
  /** With 'named': the paths of the kind and group within the whole object, if they are not next to the name. */
  readonly typeIn?: { readonly kind: string; readonly group: string };
  /** The field of the reference that holds the name. @default 'name' */
  readonly nameIn?: string;
  /** A boolean field of the reference that selects the second kind in `to` when it is true. */
  readonly secondIf?: string;
  /**
   * 'same' forces the referrer's namespace. `always` fixes the namespace, usually to the operator's own.
   * @default the `namespace` of the reference, or else that of the referrer
   */
  readonly namespace?: 'same' | { readonly always: string };
  /** @default 'certain' */
  readonly certainty?: 'likely';
  /**
   * Whether the referrer works without the target.
   * @default the `optional` field of the reference
   */
  readonly optional?: boolean;
  /**
   * Whether the target is only looked up in protected namespaces.
   * @default false
   */
  readonly protectedNamespacesOnly?: boolean;
  /** What it means, in one description. */
  readonly description: string;
}

type Details = Omit<OperatorReference, 'rule' | 'from' | 'path' | 'to'> &
  Partial<Pick<OperatorReference, 'to'>>;

/** Returns a function that builds the rows for these kinds. A row without `to` refers to a Secret. */
export const referrer =
  (...from: readonly string[]) =>
  (rule: string, path: string, details: Details): OperatorReference => ({
    rule,
    from,
    path,
    to: ['Secret'],
    ...details,
  });

/**
 * Objects that a custom resource produces under predictable names. If one is missing, its dependants depend on the
 * custom resource instead.
 */
export interface OperatorProduct {
  readonly from: string;
  /** The paths that may hold the name. The first one with a value is used. */
  readonly paths: readonly string[];
  /** The produced objects. In `name`, `{}` is replaced by the value found at `paths`. */
  readonly makes: readonly { readonly kind: string; readonly name: string }[];
}
