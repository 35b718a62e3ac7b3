/** Writes the type declarations for programs that embed a node. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { resolveSource } from "../imports/graph.ts";

const ROOT = join(import.meta.dirname, "../..");
const ENTRY = "node/index.d.ts";
const SOURCE = /["']((?:\.\.?\/|#)[^"']+)\.[jt]s["']/g;

/**
 * The compiler declares every module of the daemon, but the public types refer to few. Only those are kept.
 * @throws Error if the compiler fails
 */
export async function writeDeclarations(folder: string): Promise<void> {
	const all = `${folder}.all`;
	const compiler = [
		join(ROOT, "node_modules/typescript/bin/tsc"),
		"-p",
		"tsconfig.build.json",
		// `npm run types` checks them.
		"--noCheck",
		"--outDir",
		all,
	];
	const [code] = await once(spawn(process.execPath, compiler, { cwd: ROOT, stdio: "inherit" }), "exit");
	if (code !== 0) throw new Error("The type declarations could not be written.");
	const needed = new Set([ENTRY]);
	for (const file of needed) {
		const text = readFileSync(join(all, file), "utf8").replace(SOURCE, (literal, specifier: string) => {
			const module = resolveSource(file, specifier)!;
			if (!existsSync(join(all, `${module}.d.ts`))) return literal;

			needed.add(`${module}.d.ts`);
			// Subpath imports lead to the sources, which the package lacks.
			return `"./${relative(dirname(file), module)}.ts"`;
		});
		mkdirSync(dirname(join(folder, file)), { recursive: true });
		writeFileSync(join(folder, file), text);
	}
	rmSync(all, { recursive: true });
}
