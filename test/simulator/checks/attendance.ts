/** Finds connected participants that a job's sums have left out, such as a slow or a returned one. */
import type { Site } from "../runtime/index.ts";
import type { FaultRecord, Violation } from "../scenarios/history.ts";
import type { Survey } from "./observe/survey.ts";
import { nameJob, type Witness } from "./observe/witness.ts";
import { ask } from "./observe/world.ts";
import { isAutomatic, mayLackBudget } from "./outlook.ts";

/** The time to notice a fault or its repair, and to redial or find a relay. */
const RECOVERY_MS = 120_000;
/** A round waits this long for a busy participant (RND-11). */
const BUSY_MS = 3_600_000;
/** Up to this latency, each phase fits into its timeout of 5 s. */
const HARMLESS_LATENCY_MS = 500;

export async function findLeftOut(witness: Witness, { views }: Survey): Promise<Violation[]> {
	const violations: Violation[] = [];
	for (const [id, ofJob] of views) {
		const seen = witness.traffic.jobs.get(id);
		const viewer = [...ofJob].find(([, { state }]) => state === "completed")?.[0];
		const job = viewer && (await ask(viewer, "job.show", { job: id }));
		if (seen === undefined || job === undefined) continue;

		const sums = [...job.history, ...(job.finalEvaluation ? [job.finalEvaluation] : [])];
		for (const { peer, decision } of job.participants) {
			const site = witness.traffic.findOwner(peer);
			if (site?.peer !== peer || mayHaveStopped(witness, site, id)) continue;

			const isInvited = decision === "accepted" || (isAutomatic(witness, site, id) && decision === "pending");
			const missed = sums.find(({ round, survivors }) => {
				if (survivors.includes(peer) || survivors.length === 0) return false;
				const endMs = seen.rounds.get(round + 1)?.beganAtMs ?? seen.advancedAtMs;
				if (isAutomatic(witness, site, id) && !isDisturbed(witness, site, seen.beganAtMs, endMs))
					return isInvited;

				// A member that returns or joins needs a round to catch up, and another to be admitted.
				const sinceMs = seen.rounds.get(round - 2)?.beganAtMs ?? 0;
				const wasRunning = (seen.runningSinceMs.get(site) ?? Infinity) < sinceMs;
				const hasAccepted = seen.answers.get(peer) && !seen.lateJoiners.has(peer);
				return hasAccepted && wasRunning && !isDisturbed(witness, site, sinceMs, endMs);
			});
			if (missed === undefined) continue;
			const message = `${site.name} was connected, but is not in the sum of round ${missed.round + 1} of ${nameJob(id)}.`;
			violations.push({ code: "progress.left_out", message });
		}
	}
	return violations;
}

function mayHaveStopped(witness: Witness, site: Site, id: string): boolean {
	const { run, world } = witness;
	const decisions = run.history.jobs.find((job) => job.id === id)?.decisions ?? [];
	return (
		decisions.some((one) => one.site === run.findIndex(site) && one.kind !== "approve") ||
		mayLackBudget(witness, site) ||
		world.mayHaveLeft(site) ||
		world.listFaults(site, "flipBit", "ioError").length > 0
	);
}

/** Whether a fault may have kept a site from the others at some time of a period. */
function isDisturbed({ run }: Witness, site: Site, fromMs: number, toMs: number): boolean {
	const index = run.findIndex(site);
	const overlaps = (beginMs: number, endMs = Infinity) => beginMs <= toMs && fromMs <= endMs + RECOVERY_MS;
	const current = run.history.faults.filter(({ atMs, endedAtMs }) => overlaps(atMs, endedAtMs));
	const isHarmless = ({ step }: FaultRecord) =>
		step.kind === "clock" ||
		(step.kind === "slowSite" && step.contributionMs < BUSY_MS) ||
		(step.kind === "slowLink" && step.latencyMs <= HARMLESS_LATENCY_MS);
	const harmful = current.filter((fault) => !isHarmless(fault));
	const changes = run.history.actions.filter(({ step }) => step.kind === "join" || step.kind === "restore");
	if (changes.some(({ atMs, endedAtMs }) => overlaps(atMs, endedAtMs))) return true;

	return harmful.some(({ step, atMs, endedAtMs }) => {
		if (step.kind === "partition") return true;
		if (step.site !== index && !("other" in step && step.other === index)) return false;
		// Another member relays a single broken link.
		if (step.kind !== "cut" || harmful.length > 1) return true;
		return overlaps(atMs, atMs) || (endedAtMs !== undefined && overlaps(endedAtMs, endedAtMs));
	});
}
