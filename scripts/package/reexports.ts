/** Follows imports through our `index.ts` files, as the bundler does, which leaves out what the importer does not name. */
import { join, relative } from "node:path";
import { resolveSource } from "../imports/graph.ts";

const ROOT = join(import.meta.dirname, "../..");
const NAMED = /^(import|export) \{([^}]*)\} from "([.#][^"]*)"/gm;

/** Returns the values that a module takes from other files by name. */
function listNamed(id: string, code: string) {
	return [...code.matchAll(NAMED)].flatMap(([, keyword, list, specifier]) =>
		list!
			.split(",")
			.map((item) => item.trim())
			.filter((item) => item !== "" && !item.startsWith("type "))
			.map((item) => {
				const [name, alias = name] = item.split(" as ");
				return {
					name,
					exported: keyword === "export" ? alias : undefined,
					from: join(ROOT, resolveSource(relative(ROOT, id), specifier!)!),
				};
			}),
	);
}

/** Returns the modules that `importer` needs for its import of `imported`: that module, or those that it re-exports from. */
export function followReexports(
	importer: string,
	imported: string,
	readCode: (id: string) => string,
): string[] {
	if (!imported.endsWith("/index.ts")) return [imported];

	const offered = listNamed(imported, readCode(imported));
	const sources = listNamed(importer, readCode(importer))
		.filter(({ from }) => from === imported)
		.map(({ name }) => offered.find(({ exported }) => exported === name)?.from ?? imported);
	return sources.length === 0 ? [imported] : sources;
}
