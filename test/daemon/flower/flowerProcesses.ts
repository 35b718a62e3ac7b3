/** Runs Python with one version of Flower and no network, for the tests of this folder. */
import { type ChildProcess, execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect } from "vitest";
import type { RoundView } from "#node/api/jobs/jobs.ts";
import { canRunIsolated, ISOLATED } from "#testnet/ray/isolation.ts";
import { digitsSlice, type Fleet } from "../fleet.ts";

export const ROOT = join(import.meta.dirname, "../../..");
export const TESTS = join(import.meta.dirname, "tests");
export const DIGITS = {
	name: "digits-v1",
	label: { kind: "class", column: "digit", classes: [..."0123456789"] },
	features: { heldBy: "trainer" },
};
const ATTACH_MS = 600_000;

/** Debian's Python, for the releases of Flower that need NumPy 1. */
export const OLD_PYTHON = "/usr/bin/python3";

type Folders = string | readonly string[] | undefined;

/**
 * Returns a Python for a file's tests, whose processes end with them.
 * @param flower the folders of Flower's packages
 * @param modules what else the tests import
 */
export function useFlower(flower: Folders, ...modules: string[]) {
	return usePython(process.env.PATH, flower, modules);
}

/** Like {@link useFlower}, with {@link OLD_PYTHON}. */
export function useOldFlower(flower: Folders) {
	return usePython([dirname(OLD_PYTHON), process.env.PATH].join(delimiter), flower, []);
}

/** @param PATH leads to the interpreter, as `python3` */
function usePython(PATH: string | undefined, flower: Folders, modules: readonly string[]) {
	const { ALTHING_PYTHON_PACKAGES } = process.env;
	const others = modules.length > 0 ? ALTHING_PYTHON_PACKAGES : undefined;
	const packages = [join(ROOT, "sdk/python/src"), flower ?? [], others ?? []].flat();
	const env = {
		PATH,
		PYTHONPATH: packages.join(delimiter),
		PYTHONDONTWRITEBYTECODE: "1",
		OMP_NUM_THREADS: "1",
		FLWR_TELEMETRY_ENABLED: "0",
		FLWR_DISABLE_UPDATE_CHECK: "1",
	};

	let scratch: string;
	const children: ChildProcess[] = [];
	beforeAll(async () => {
		scratch = await mkdtemp(join(tmpdir(), "flower-"));
	});
	afterAll(async () => {
		for (const child of children) child.kill("SIGKILL");
		await rm(scratch, { recursive: true, force: true });
	});

	function python(cwd: string, ...args: string[]) {
		const running = promisify(execFile)("env", [...ISOLATED, "python3", ...args], {
			cwd,
			env: { ...env, HOME: scratch, ALTHING_DATA_DIR: cwd },
		});
		children.push(running.child);
		return running;
	}
	return { python, packages, scratch: () => scratch, canRun: canRunIsolated(env, "flwr", ...modules) };
}

/** Writes a half, a quarter or an eighth of the digits, so that the weights matter. */
export async function writeDigits(folder: string, place: number): Promise<void> {
	await writeFile(join(folder, "digits.csv"), digitsSlice(2 ** place - 1, 2 ** (place + 1)));
}

/** Adds a trainer's dataset at each node. @param processes rejects if one of them fails */
export async function addWhenAttached(
	fleet: Fleet,
	name: string,
	processes: Promise<unknown>,
): Promise<void> {
	for (const node of fleet.nodes) {
		const isAttached = async () => (await node.call("trainer.show", { name })).attached;
		await Promise.race([
			processes,
			expect.poll(isAttached, { timeout: ATTACH_MS, interval: 500 }).toBe(true),
		]);
		await node.call("data.add", { name, path: `trainer://${name}`, description: DIGITS });
	}
}

export function namedMetricsByRound(rounds: readonly RoundView[]): Record<string, number>[] {
	return rounds.map(({ namedMetrics = [] }) =>
		Object.fromEntries(namedMetrics.map(({ name, value }) => [name, value])),
	);
}
