/** Reads declarations and docstrings with the compiler's API. TypeDoc needs TypeScript 6. */
import { join } from "node:path";
import { API, type Checker, SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";

export interface Sources {
	readonly checker: Checker;
	/** @throws Error if the file, given relative to the root, is not part of the project */
	listExports(file: string): TypeSymbol[];
}

/**
 * Loads the project at `root`, and calls `read`. Types and symbols cannot be used after it returns.
 * @throws Error if the project does not load
 */
export function readSources<Result>(root: string, read: (sources: Sources) => Result): Result {
	const api = new API({ cwd: root });
	try {
		const [project] = api.createSnapshot({ openProjects: [join(root, "tsconfig.build.json")] }).getProjects();
		if (project === undefined) throw new Error("tsconfig.build.json does not load.");

		const { checker, program } = project;
		const listExports = (file: string) => {
			const source = program.getSourceFile(join(root, file));
			const module = source && checker.getSymbolAtLocation(source);
			if (module === undefined) throw new Error(`tsconfig.build.json must include ${file}.`);
			return checker
				.getExportsOfModule(module)
				.map((symbol) => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol));
		};
		return read({ checker, listExports });
	} finally {
		api.close();
	}
}

/** Turns a docstring into Markdown. */
export const docText = (text: string) =>
	text
		.replace(/\{@link ([^}]+)\}/g, "`$1`")
		.replace(/(?<!\n)\n(?![\n-]) */g, " ")
		.trim();
