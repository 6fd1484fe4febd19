import { Converter, TypeScript } from "typedoc";

/** Omits deprecated exports. TypeDoc itself ignores the comment on a re-exported name. */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => {
    for (const module of context.project.children) {
      const { exports } = context.getSymbolFromReflection(module);
      for (const child of [...module.children]) {
        const declarations = exports.get(child.name)?.declarations ?? [];
        if (declarations.some((node) => TypeScript.getJSDocDeprecatedTag(node))) {
          context.project.removeReflection(child);
        }
      }
    }
  });
}
