/** The part of `node:sqlite` that the mover uses. The installed version of @types/node predates that module. */
declare module 'node:sqlite' {
  export class DatabaseSync {
    constructor(location: string, options: { readonly readOnly: boolean });
    exec(sql: string): void;
    prepare(sql: string): { all(): Record<string, unknown>[] };
    close(): void;
  }

  global {
    namespace NodeJS {
      interface Process {
        getBuiltinModule(id: 'node:sqlite'): { readonly DatabaseSync: typeof DatabaseSync };
      }
    }
  }
}
