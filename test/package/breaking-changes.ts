import ts from "typescript";

/** Whether a value is passed to the library, or comes from it. */
type Direction = "input" | "output";

/** Types that say nothing comparable across two declarations. */
const unconstrained =
  ts.TypeFlags.Instantiable |
  ts.TypeFlags.Void |
  ts.TypeFlags.Unknown |
  ts.TypeFlags.UniqueESSymbol;

/**
 * Lists the changes between two versions of a module that can break a caller: a removed export,
 * field or union member, a changed type, a new required argument or option, and a result that has
 * become nullable. Additions pass, including new fields of types that the library itself produces.
 */
export class BreakingChanges {
  private readonly checker: ts.TypeChecker;
  private readonly found = new Set<string>();
  /** These only count for types that callers build themselves. */
  private readonly inputChanges = new Map<string, ts.Type>();
  private readonly seen = {
    input: new Map<ts.Type, Set<ts.Type>>(),
    output: new Map<ts.Type, Set<ts.Type>>(),
  };

  constructor(private readonly program: ts.Program) {
    this.checker = program.getTypeChecker();
  }

  /** @param modules  the files of each module, in the old and the new version */
  between(modules: readonly (readonly [old: string, next: string])[]): string[] {
    const pairs: { name: string; old: ts.Symbol; next: ts.Symbol }[] = [];
    for (const [oldFile, newFile] of modules) {
      const current = this.exportsOf(newFile);
      for (const [name, exported] of this.exportsOf(oldFile)) {
        const isValue = this.isValue(oldFile, name);
        const match = current.get(name);
        if (match === undefined || (isValue && !this.isValue(newFile, name))) {
          this.found.add(`${name} is removed`);
          continue;
        }
        const [old, next] = [this.resolve(exported), this.resolve(match)];
        if (isValue) this.compareSymbols(name, old, next, "output");
        pairs.push({ name, old, next });
      }
    }
    const ofInputs = [...this.inputChanges].filter(([, type]) => !this.seen.output.has(type));
    for (const { name, old, next } of pairs) {
      if (!(old.flags & ts.SymbolFlags.Type)) continue;
      const declared = (symbol: ts.Symbol): ts.Type => this.checker.getDeclaredTypeOfSymbol(symbol);
      this.compare(
        name,
        declared(old),
        declared(next),
        this.seen.input.has(declared(old)) ? "input" : "output",
      );
    }
    return [...this.found, ...ofInputs.map(([change]) => change)].sort();
  }

  private moduleAt(path: string): ts.Symbol {
    const file = this.program.getSourceFile(path);
    const module = file && this.checker.getSymbolAtLocation(file);
    if (module === undefined) throw new Error(`${path} is not a module`);
    return module;
  }

  private exportsOf(path: string): Map<string, ts.Symbol> {
    const module = this.moduleAt(path);
    return new Map(this.checker.getExportsOfModule(module).map((each) => [each.name, each]));
  }

  private resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol;
  }

  /** False for a class that is exported only as a type: its constructor is not public. */
  private isValue(path: string, name: string): boolean {
    return this.checker.getTypeOfSymbol(this.moduleAt(path)).getProperty(name) !== undefined;
  }

  private compareSymbols(path: string, old: ts.Symbol, next: ts.Symbol, way: Direction): void {
    this.compare(path, this.checker.getTypeOfSymbol(old), this.checker.getTypeOfSymbol(next), way);
  }

  private compare(path: string, old: ts.Type, next: ts.Type, way: Direction): void {
    if (old === next || (old.flags | (way === "input" ? next.flags : 0)) & unconstrained) return;
    if (way === "output" && partsOf(next).some(isNullish) && !partsOf(old).some(isNullish)) {
      this.found.add(`${path} may now be missing`);
    }
    for (const part of partsOf(old).filter(({ flags }) => !(flags & unconstrained))) {
      const match = isObject(part) ? this.closest(part, partsOf(next).filter(isObject)) : undefined;
      if (match !== undefined) this.compareObjects(path, part, match, way);
      else if (
        isNullish(part) &&
        (way === "output" || partsOf(next).some(({ flags }) => flags === part.flags))
      )
        continue;
      else if (!this.checker.isTypeAssignableTo(part, next)) {
        this.found.add(`${path} is no longer ${this.checker.typeToString(part)}`);
      }
    }
  }

  /** The member of a union that shares the most fields; equal discriminants count most. */
  private closest(old: ts.Type, candidates: readonly ts.Type[]): ts.Type | undefined {
    if (candidates.length < 2) return candidates[0];
    const score = (candidate: ts.Type): number =>
      old.getProperties().reduce(
        (sum, field) => {
          const other = candidate.getProperty(field.name);
          if (other === undefined) return sum;
          const type = this.checker.getTypeOfSymbol(field);
          const isTag = partsOf(type).every(({ flags }) => flags & ts.TypeFlags.Literal);
          return (
            sum +
            (isTag && this.checker.isTypeAssignableTo(type, this.checker.getTypeOfSymbol(other))
              ? 100
              : 1)
          );
        },
        Number(old.getCallSignatures().length === candidate.getCallSignatures().length),
      );
    return [...candidates].sort((a, b) => score(b) - score(a))[0];
  }

  private compareObjects(where: string, old: ts.Type, next: ts.Type, way: Direction): void {
    const partners = this.seen[way].get(old) ?? new Set();
    if (old === next || partners.has(next)) return;
    this.seen[way].set(old, partners.add(next));
    const symbol = old.getSymbol();
    const isNamed = symbol !== undefined && !symbol.name.startsWith("__");
    if (isNamed && symbol.declarations?.[0]?.getSourceFile().fileName.includes("node_modules")) {
      return this.compareContainers(where, old, next, way);
    }
    const path = isNamed && symbol.flags & ts.SymbolFlags.Type ? symbol.name : where;
    if (this.checker.isTupleType(old)) return this.compareContainers(where, old, next, way);
    for (const field of old.getProperties().filter(isPublic)) {
      const other = next.getProperty(field.name);
      if (other !== undefined) this.compareSymbols(`${path}.${field.name}`, field, other, way);
      else if (way === "output") this.found.add(`${path}.${field.name} is removed`);
      else this.inputChanges.set(`${path}.${field.name} is removed`, old);
    }
    // Only the library can make an instance of a class with private fields.
    const isBuiltByCaller =
      way === "input" && !old.getProperties().some(({ name }) => name === "#private");
    for (const { name, flags } of isBuiltByCaller ? next.getProperties().filter(isPublic) : []) {
      if (flags & ts.SymbolFlags.Optional || old.getProperty(name)) continue;
      this.inputChanges.set(`${path}.${name} is now required`, old);
    }
    const [values, newValues] = [old.getStringIndexType(), next.getStringIndexType()];
    if (values && newValues) this.compare(`${path}[]`, values, newValues, way);
    this.compareCalls(path, old.getCallSignatures(), next.getCallSignatures(), way);
    this.compareCalls(path, old.getConstructSignatures(), next.getConstructSignatures(), way);
  }

  /** Arrays, promises and other types that the package does not declare. */
  private compareContainers(path: string, old: ts.Type, next: ts.Type, way: Direction): void {
    const [from, to] = way === "input" ? [old, next] : [next, old];
    const has = new Set(from.getProperties().map(({ escapedName }) => escapedName));
    if (!to.getProperties().every(({ escapedName }) => has.has(escapedName))) {
      this.found.add(`${path} is no longer ${this.checker.typeToString(old)}`);
    } else if (isReference(old) && isReference(next)) {
      for (const [i, item] of this.checker.getTypeArguments(old).entries()) {
        this.compare(`${path}[]`, item, this.checker.getTypeArguments(next)[i] ?? item, way);
      }
    }
  }

  private compareCalls(
    path: string,
    olds: readonly ts.Signature[],
    overloads: readonly ts.Signature[],
    way: Direction,
  ): void {
    for (const [position, old] of olds.entries()) {
      const count = requiredCount(old);
      // Overloads may differ only in their types, so the one in the same position goes first.
      const same = olds.length === overloads.length ? overloads.slice(position, position + 1) : [];
      const fitting = [...same, ...overloads].filter(
        (each) => each.parameters.length >= old.parameters.length,
      );
      const next =
        fitting.find((each) => requiredCount(each) === count) ??
        fitting.find((each) => way === "input" || requiredCount(each) < count);
      if (next === undefined) {
        this.found.add(`${path} takes other arguments`);
        continue;
      }
      for (const i of old.parameters.keys()) {
        const opposite = way === "input" ? "output" : "input";
        this.compare(
          `${path}(${i})`,
          old.getTypeParameterAtPosition(i),
          next.getTypeParameterAtPosition(i),
          opposite,
        );
      }
      this.compare(`${path}()`, old.getReturnType(), next.getReturnType(), way);
    }
  }
}

function partsOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

function isNullish({ flags }: ts.Type): boolean {
  return (flags & (ts.TypeFlags.Null | ts.TypeFlags.Undefined)) !== 0;
}

function isObject({ flags }: ts.Type): boolean {
  return (flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) !== 0;
}

function isReference(type: ts.Type): type is ts.TypeReference {
  return "objectFlags" in type && (Number(type.objectFlags) & ts.ObjectFlags.Reference) !== 0;
}

function isPublic({ name, valueDeclaration: declaration }: ts.Symbol): boolean {
  const modifiers = declaration === undefined ? 0 : ts.getCombinedModifierFlags(declaration);
  return (
    !/^(__|#|prototype$)/.test(name) &&
    !(modifiers & ts.ModifierFlags.NonPublicAccessibilityModifier)
  );
}

function requiredCount(signature: ts.Signature): number {
  const parameters = signature.getDeclaration()?.parameters ?? [];
  return parameters.filter(
    (each) => !(each.questionToken ?? each.initializer ?? each.dotDotDotToken),
  ).length;
}
