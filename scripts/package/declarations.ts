/** Writes the type declarations for programs that embed a node. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";

const ROOT = join(import.meta.dirname, "../..");
const ENTRY = "node/index.d.ts";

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
		cpSync(join(all, file), join(folder, file));
		for (const [, module] of readFileSync(join(all, file), "utf8").matchAll(
			/["'](\.\.?\/[^"']+)\.[jt]s["']/g,
		)) {
			const imported = join(dirname(file), `${module}.d.ts`);
			if (existsSync(join(all, imported))) needed.add(imported);
		}
	}
	rmSync(all, { recursive: true });
}
