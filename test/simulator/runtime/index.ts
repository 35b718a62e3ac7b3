/**
 * Runs whole nodes in this process, on a simulated clock, network and disk. The process must have been started with
 * `--import ./test/simulator/runtime/prepare.ts`. See ../README.md.
 *
 * ```ts
 * const { result, digest } = await simulate({ seed: 1, members: 3 }, async (simulation) => {
 * 	const [first, second] = simulation.sites;
 * 	await addTables(simulation.sites);
 * 	const { id } = await first.call("job.submit", { spec: buildTraining() });
 * 	simulation.after(500, () => second.crash());
 * 	return awaitEnd(simulation, first, id);
 * });
 * ```
 */
import { hash } from "node:crypto";
import { cpSync, existsSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createRoot, ROOT_VARIABLE } from "./command.ts";
import { found } from "./founding.ts";
import { addTables } from "./samples.ts";
import { Simulation } from "./simulation.ts";
import type { Limits } from "./system/scheduler.ts";

export { admit, found } from "./founding.ts";
export type { SentPacket } from "./network/internet.ts";
export type { Simulation } from "./simulation.ts";
export type { CommandResult, Site } from "./site.ts";

const FOUNDED_AT_MS = Date.parse("2027-01-15T12:00:00Z");
const BEGINS_AT_MS = FOUNDED_AT_MS + 3_600_000;
const DEFAULT_LIMITS: Limits = { maximumMs: 2 * 86_400_000, maximumEvents: 5_000_000 };
const DEFAULT_LATENCY_MS = [5, 25] as const;
const RESERVE_FILE = "disk.reserve";

/** The settings that differ from the product's defaults, so that no person has to approve each step. */
export const DEFAULT_CONFIG = {
	policy: { autoApproveJobs: true, exactDisclosures: "allow", autoApproveMembers: true },
};

export interface ScenarioOptions extends Partial<Limits> {
	readonly seed: number | string;
	/** The number of running members with which the scenario begins: 2 or more, or 0 to begin without any site. */
	readonly members: number;
	/** The charter's rules. Each distinct value of `members` and `rules` is founded once per process. */
	readonly rules?: Record<string, unknown>;
	/** Whether each member begins with its table registered, as after `addTables`. That saves registering it each time. */
	readonly hasTables?: boolean;
	/** Returns a member's node.yaml, without its organization. Default: {@link DEFAULT_CONFIG}. */
	readonly config?: (index: number) => object;
	/** The range of every link's one-way latency. */
	readonly latencyMs?: readonly [number, number];
}

export interface Outcome<Result> {
	readonly result: Result;
	/** Equal digests mean that the same packets were sent at the same times. */
	readonly digest: string;
	readonly simulatedMs: number;
	readonly events: number;
	/** Without the founding. */
	readonly cpuMs: number;
}

const root = process.env[ROOT_VARIABLE] ?? createRoot();
const live = join(root, "live");
let isBusy = false;

/**
 * Plays one scenario, and then kills its nodes. Their folders stay until the next one.
 * @throws the script's error, or an Error if it exceeds a limit
 */
export async function simulate<Result>(
	options: ScenarioOptions,
	script: (simulation: Simulation) => Promise<Result>,
): Promise<Outcome<Result>> {
	if (isBusy) throw new Error("A process runs one scenario at a time.");
	isBusy = true;
	try {
		return await playScenario(options, script);
	} finally {
		isBusy = false;
	}
}

async function playScenario<Result>(
	options: ScenarioOptions,
	script: (simulation: Simulation) => Promise<Result>,
): Promise<Outcome<Result>> {
	const { members, rules = chooseDefaultRules(members), config = () => DEFAULT_CONFIG } = options;
	const saved = members === 0 ? undefined : await foundOnce(members, rules, options.hasTables === true);
	const before = process.cpuUsage();
	const simulation = createSimulation(`${options.seed}`, BEGINS_AT_MS, options.latencyMs, saved);
	const limits = { ...DEFAULT_LIMITS, ...options };
	const result = await simulation.play(async () => {
		const sites = Array.from({ length: members }, () => simulation.addSite());
		for (const [index, site] of sites.entries()) site.configure(config(index));
		await Promise.all(sites.map((site) => site.start()));
		return script(simulation);
	}, limits);
	const { user, system } = process.cpuUsage(before);
	const { digest, nowMs, events } = simulation;
	return { result, digest, simulatedMs: nowMs, events, cpuMs: (user + system) / 1000 };
}

/** The default charter allows no job among two members. */
function chooseDefaultRules(members: number): Record<string, unknown> {
	return members === 2 ? { minimumCohort: 2, sumsOfTwo: true } : {};
}

function createSimulation(
	seed: string,
	epochMs: number,
	latencyMs: readonly [number, number] = DEFAULT_LATENCY_MS,
	saved?: string,
): Simulation {
	rmSync(live, { recursive: true, force: true });
	if (saved !== undefined) copyFolder(saved, live);
	return new Simulation({ seed, folder: live, epochMs, latencyMs });
}

async function foundOnce(
	members: number,
	rules: Record<string, unknown>,
	hasTables: boolean,
): Promise<string> {
	const key = JSON.stringify([members, rules, hasTables]);
	const saved = join(root, `founded-${hash("sha256", key).slice(0, 16)}`);
	if (existsSync(saved)) return saved;

	const simulation = createSimulation(key, FOUNDED_AT_MS);
	await simulation.play(async () => {
		const sites = Array.from({ length: members }, () => simulation.addSite());
		for (const site of sites) {
			await site.initialize(DEFAULT_CONFIG);
			await site.start();
		}
		await found(simulation, sites, rules);
		if (hasTables) await addTables(sites);
		await Promise.all(sites.map((site) => site.stop()));
	}, DEFAULT_LIMITS);
	renameSync(live, saved);
	return saved;
}

/** Copies a reserve of disk space as a sparse file, since only its size matters. */
function copyFolder(from: string, to: string): void {
	function filter(source: string, target: string): boolean {
		if (basename(source) !== RESERVE_FILE) return true;
		writeFileSync(target, "", { mode: 0o600 });
		truncateSync(target, statSync(source).size);
		return false;
	}
	cpSync(from, to, { recursive: true, preserveTimestamps: true, filter });
}
