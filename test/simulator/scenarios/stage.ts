/** What the people of a scenario share, and their small habits. */
import { AlthingError } from "#crypto/error.ts";
import { DEFAULT_CONFIG, type Site } from "../runtime/index.ts";
import type { Faults } from "./faults.ts";
import type { Run } from "./history.ts";

/** How long a person waits for something that should happen. */
export const PATIENCE_MS = 120_000;
export const MAIN_FILE = "patients.csv";
/** An action throws this if its precondition does not hold. */
export const SKIPPED = "scenario.skipped";
const TECHNIQUES = ["federated_learning", "query", "differential_privacy", "study"];

export interface Stage extends Run {
	readonly faults: Faults;
	/** Supervises and observes a site. */
	watch(site: Site): void;
}

export function buildConfig(isManual = false, slots?: number): object {
	return {
		policy: { ...DEFAULT_CONFIG.policy, autoApproveJobs: !isManual, techniques: TECHNIQUES },
		...(slots !== undefined && { jobs: { running: slots } }),
	};
}

export function skip(reason: string): never {
	throw new AlthingError(SKIPPED, reason);
}

export function listAwakeSites({ simulation }: Run): Site[] {
	return simulation.sites.filter(({ isRunning, isPaused }) => isRunning && !isPaused);
}

/**
 * Looks until there is an answer. An error counts as none, since a node may be down for a while.
 * @throws `scenario.gave_up` after {@link PATIENCE_MS}
 */
export async function waitFor<Found>(
	{ simulation }: Run,
	what: string,
	look: () => Promise<Found | undefined | false>,
): Promise<Found> {
	const found = await simulation.until<Found>(() => look().catch(() => undefined), PATIENCE_MS);
	if (found === undefined) throw new AlthingError("scenario.gave_up", `Gave up waiting for ${what}.`);
	return found;
}

/**
 * Runs a command, and returns its output.
 * @throws the code of the error that it prints
 */
export async function runCommand(site: Site, ...args: string[]): Promise<string> {
	const { exit, stdout, stderr } = await site.cli(...args, "--json");
	if (exit === 0) return stdout;
	const code = /"code": ?"([a-z_.]+)"/.exec(stdout + stderr)?.[1];
	throw new AlthingError(code ?? `command.exit_${exit}`, (stderr + stdout).trim().slice(-600));
}

export function isActing({ history }: Stage): boolean {
	return history.actions.some(({ outcome }) => outcome === "pending");
}
