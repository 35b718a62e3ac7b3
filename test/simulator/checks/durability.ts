/** Finds what a node has acknowledged and then lost, backups that do not restore, and exits without a cause. */
import { basename } from "node:path";
import type { Site } from "../runtime/index.ts";
import type { Violation } from "../scenarios/history.ts";
import { nameJob, type Witness } from "./observe/witness.ts";
import { ask } from "./observe/world.ts";

const INCOMPLETE_SHUTDOWN_EXIT = 1;
const STORAGE_EXIT = 74;
/** A start rebuilds a damaged index after this exit. */
const INTERNAL_EXIT = 70;
/** A node that cannot write shuts down within this time. */
const SHUTDOWN_MS = 60_000;

/** Compares a running node with the actions that it has acknowledged. */
export async function findLostActions({ run, world }: Witness, site: Site): Promise<Violation[]> {
	const index = run.findIndex(site);
	const isKept = (record: { site: number; atMs: number }) =>
		record.site === index && !world.isErased(site, record.atMs);
	const violations: Violation[] = [];
	const lose = (kind: string, what: string) =>
		violations.push({ code: `agreement.lost_${kind}`, message: `${site.name} has lost ${what}.` });

	const [listed, registered] = [await ask(site, "job.list", {}), await ask(site, "data.list", {})];
	if (registered === undefined)
		return [{ code: "agreement.unreadable", message: `${site.name} cannot list its datasets.` }];
	for (const { id, step, atMs, decisions } of run.history.jobs) {
		const job = listed?.jobs.find((one) => one.id === id);
		if (job === undefined && isKept({ site: step.site, atMs }))
			lose("job", `${nameJob(id)}, which it submitted`);
		for (const { kind } of decisions.filter((one) => one.isAcknowledged && isKept(one))) {
			const isHeld = {
				approve: job?.decision === "accepted",
				reject: job?.decision === "rejected",
				// The last round may have been decided before the abort.
				abort: job?.state === "aborted" || job?.state === "completed",
			};
			if (!isHeld[kind])
				lose(
					"decision",
					`its decision to ${kind} ${nameJob(id)}, which is ${job?.state} and ${job?.decision}`,
				);
		}
	}

	for (const { name, file } of run.history.datasets.filter((one) => one.isAcknowledged && isKept(one)))
		if (!registered.datasets.some((one) => one.name === name && basename(one.path ?? "") === file))
			lose("dataset", `the dataset ${name} of ${file}`);

	const limit = run.history.limits.findLast((one) => one.site === index);
	const isDoubtful = world.listActions(site, "limit").some(({ outcome }) => outcome !== "done");
	if (limit !== undefined && isKept(limit) && !isDoubtful) {
		const [budget] = (await ask(site, "budget.show", { dataset: limit.account }))?.budgets ?? [];
		if (budget?.epsilon !== limit.epsilon) lose("limit", `the limit of ${limit.epsilon} on ${limit.account}`);
	}
	return violations;
}

/** Judges the scenario's restores, and restores each site's last untried backup on a spare machine. */
export async function findBadBackups({ run, world }: Witness): Promise<Violation[]> {
	const violations: Violation[] = [];
	for (const site of world.sites) {
		const fail = (why: string | undefined) =>
			violations.push({
				code: "agreement.backup_does_not_restore",
				message: `A backup of ${site.name} was reported as good, but its restore fails: ${why}`,
			});
		const backups = run.history.backups.filter((backup) => backup.site === run.findIndex(site));
		const hindrances = world.listFaults(site, "fullDisk", "ioError", "powerCut", "loseDisk", "flipBit");
		for (const { atMs, isRestored, code } of backups.flatMap(({ restores }) => restores)) {
			const isHindered = hindrances.some(({ step, atMs: fromMs, endedAtMs = Infinity }) =>
				step.kind === "loseDisk" || step.kind === "flipBit"
					? fromMs >= atMs
					: fromMs <= atMs + SHUTDOWN_MS && atMs <= endedAtMs,
			);
			if (!isRestored && code !== undefined && !isHindered) fail(code);
		}

		const last = backups.at(-1);
		if (last === undefined || last.restores.some(({ isRestored }) => isRestored)) continue;
		const spare = run.simulation.addSite();
		const { exit, stderr } = await spare.cli("restore", last.path, "--passphrase-file", site.passphraseFile);
		if (exit !== 0) fail(stderr.trim());
	}
	return violations;
}

/** The manual's table of exit codes names a failing disk and a damaged store. A full disk is no cause. */
export function findBaselessExits({ world }: Witness, site: Site): Violation[] {
	const isExplained = ({ atMs, exit }: Site["exits"][number]) => {
		const isUnder = (kind: "ioError" | "flipBit" | "stop" | "loseDisk") =>
			world
				.listFaults(site, kind)
				.some(({ atMs: fromMs, endedAtMs = Infinity }) => fromMs <= atMs && atMs <= endedAtMs + SHUTDOWN_MS);
		if (exit === "SIGKILL") return true;
		if (exit === 0 || exit === "SIGTERM")
			return isUnder("stop") || world.listActions(site, "restore").length > 0;
		if (isUnder("loseDisk")) return true;
		if (exit === INCOMPLETE_SHUTDOWN_EXIT) return isUnder("stop") && isUnder("ioError");
		if (exit === INTERNAL_EXIT) return isUnder("flipBit");
		return exit === STORAGE_EXIT && (isUnder("ioError") || isUnder("flipBit"));
	};
	const first = site.exits.find((one) => !isExplained(one));
	if (first === undefined) return [];

	const isFull = world
		.listFaults(site, "fullDisk")
		.some(({ atMs, endedAtMs = Infinity }) => atMs <= first.atMs && first.atMs <= endedAtMs);
	const line = site.log.findLast(({ level }) => ["fatal", "error", "raw"].includes(level));
	const message = `${site.name} exited with ${first.exit} at ${Math.round(first.atMs)} ms. Its last error: ${JSON.stringify(line)?.slice(0, 400)}`;
	return [{ code: isFull ? "agreement.exit_on_full_disk" : `agreement.exit_${first.exit}`, message }];
}
