/** Runs the shell blocks of a tutorial as a reader would, and compares their output with what the page shows. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { codeBlocks } from "#scripts/markdown.ts";
import { killNodesIn } from "../../backgroundNodes.ts";

const ROOT = join(import.meta.dirname, "../../..");
const END_OF_STEP = "=== end of step ===";
const SDK = join(ROOT, "sdk/python/src");
export const PYTHONPATH = [SDK, process.env.ALTHING_PYTHON_PACKAGES, process.env.PYTHONPATH]
	.filter((path) => path !== undefined)
	.join(delimiter);

export function hasPyTorch(): boolean {
	const probe = "from importlib.util import find_spec; assert find_spec('torch') and find_spec('pandas')";
	return spawnSync("python3", ["-c", probe], { env: { ...process.env, PYTHONPATH } }).status === 0;
}

/** An `sh` block, and the `text` block that follows it. */
export interface Step {
	readonly commands: string;
	readonly shown: string;
}

export function stepsOf(tutorial: string): Step[] {
	return stepsIn(`docs/tutorials/${tutorial}.md`);
}

/** @param page a path from the root of the repository */
export function stepsIn(page: string): Step[] {
	const blocks = codeBlocks(readFileSync(join(ROOT, page), "utf8"));
	return blocks.flatMap(({ language, text }, index) => {
		const next = blocks[index + 1];
		return language === "sh" ? [{ commands: text, shown: next?.language === "text" ? next.text : "" }] : [];
	});
}

/** Numbers, hashes and spacing vary between runs, as do the signs in a line of differences. `...` is any text. */
function patternOf(line: string): RegExp {
	const hasDifferences = / \+\d/.test(line);
	const parts = line.split(/\s*\.\.\.\s*/).map((part) =>
		part
			.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")
			.replace(/(\\\+|-)(?=\d)/g, (sign) => (hasDifferences ? "[-+]" : sign))
			.replace(/\b[0-9a-f]{12,}\b|\b\d+(\\\.\d+)?\b/g, "[0-9a-f.]+")
			.replace(/\s+/g, "\\s+"),
	);
	return new RegExp(`^${parts.join(".*")}$`);
}

/** Returns the shown lines that the output lacks, or has in a different order. */
export function missingLines(shown: string, output: string): string[] {
	const linesOf = (text: string) => text.split("\n").map((line) => line.trim());
	let rest = linesOf(output);
	return linesOf(shown).filter((line) => {
		if (line === "" || line === "...") return false;
		const pattern = patternOf(line);
		const index = rest.findIndex((candidate) => pattern.test(candidate));
		rest = rest.slice(index + 1);
		return index < 0;
	});
}

/** Creates a stand-in for a clone, in which `npx althing` and `npm run testnet` start the built package. */
async function createClone(): Promise<string> {
	const clone = await mkdtemp(join(tmpdir(), "althing-"));
	for (const folder of ["configs", "data", "examples", "test"])
		await symlink(join(ROOT, folder), join(clone, folder));
	await mkdir(join(clone, "bin"));
	const launchers = {
		npx: `[ "$1" = althing ] && shift && exec "${process.execPath}" "${builtProgram("althing.mjs")}" "$@"`,
		npm: `[ "$1 $2 $3" = "run testnet --" ] && shift 3 && exec "${process.execPath}" "${builtProgram("testnet.mjs")}" "$@"`,
	};
	for (const [name, line] of Object.entries(launchers))
		await writeFile(join(clone, "bin", name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
	return clone;
}

/** Every command must succeed, unless the page shows that it fails. */
function scriptOf({ commands, shown }: Step): string {
	const checked = shown.startsWith("error:") ? `if ${commands}then exit 1; fi\n` : commands;
	return `${checked}echo "${END_OF_STEP}"\n`;
}

/** Runs the steps in one shell and checks each one's output. Returns the whole output. */
export async function follow(steps: readonly Step[], environment: NodeJS.ProcessEnv = {}): Promise<string> {
	const clone = await createClone();
	const PATH = `${join(clone, "bin")}${delimiter}${process.env.PATH}`;
	const shell = spawn("bash", ["-c", `set -e\nexec 2>&1\n${steps.map(scriptOf).join("")}`], {
		cwd: clone,
		env: { ...process.env, ...environment, PATH, HOME: clone },
		stdio: ["ignore", "pipe", "inherit"],
		// In its own process group, so that a failed test can stop the nodes that the shell started.
		detached: true,
	});
	onTestFinished(async () => {
		try {
			process.kill(-shell.pid!, "SIGKILL");
		} catch {
			// The tutorial has stopped all of them.
		}
		killNodesIn(join(clone, "tutorial"));
		await rm(clone, { recursive: true, force: true, maxRetries: 3 });
	});
	let output = "";
	shell.stdout.setEncoding("utf8").on("data", (text: string) => {
		output += text;
	});
	const [exitCode] = await once(shell, "close");
	const outputs = output.split(`${END_OF_STEP}\n`);
	expect(exitCode, `${steps[outputs.length - 1]?.commands}\n${outputs.at(-1)}`).toBe(0);
	for (const [index, { commands, shown }] of steps.entries())
		expect.soft(missingLines(shown, outputs[index]!), `${commands}\n${outputs[index]}`).toEqual([]);
	return output;
}
