/**
 * Whether a job must end at a node, by the scenario's truth and the rules of docs/reference/protocol.md. The answer is
 * cautious: a job that need not end may still do so.
 */
import type { Site } from "../runtime/index.ts";
import type { OpenJob } from "./observe/survey.ts";
import type { SignedJob } from "./observe/traffic.ts";
import type { Witness } from "./observe/witness.ts";
import { isUp } from "./observe/world.ts";

const DEFAULT_RULES = { assumedCorruptFraction: 0.2, minimumCohort: 3, minimumSurvivorFraction: 0.8 };
export const DEFAULT_LIMIT_EPSILON = 10;
/** A ledger's filter and repeated rounds can cost more than a job states. */
const BUDGET_MARGIN = 2;
/** A member that has been down for this long when a job is proposed is not connected anywhere. */
const NOTICED_MS = 60_000;
const PARTICIPATING = ["in_round", "not_asked", "dropped_out"];

function findRules({ run }: Witness): typeof DEFAULT_RULES {
	return { ...DEFAULT_RULES, ...run.rules };
}

function countQuorum(members: number, corrupt: number): number {
	return Math.floor((members + corrupt) / 2) + 1;
}

/** RND-9. The measurement and the default model of `althing train` have a fixed set too. */
function hasFixedSet({ technique, model }: SignedJob): boolean {
	return technique !== "query" && (technique !== "federated_learning" || model?.kind === "boosted_splines");
}

/** Returns how many of a job's participants a round needs (ADV-2 to ADV-4, RND-13). */
export function countNeeded(
	witness: Witness,
	spec: SignedJob,
	members: number,
	participants: number,
): number {
	if (hasFixedSet(spec) || participants === 2) return participants;
	const { assumedCorruptFraction, minimumSurvivorFraction } = findRules(witness);
	const corrupt = Math.max(
		Math.floor(assumedCorruptFraction * members + 1e-9),
		spec.aggregation?.assumedCorrupt ?? 0,
	);
	const byDefault = Math.max(
		2 * corrupt,
		corrupt + 2,
		Math.ceil(minimumSurvivorFraction * participants - 1e-9),
	);
	return Math.max(countQuorum(participants, corrupt), spec.aggregation?.minimumSurvivors ?? byDefault);
}

/** Whether the scenario gives a site a reason to lack budget for a job. */
export function mayLackBudget({ run, world, traffic }: Witness, site: Site): boolean {
	if (world.listActions(site, "restore").length > 0) return true;
	const limits = world
		.listActions(site, "limit")
		.flatMap(({ step }) => (step.kind === "limit" ? step.epsilon : []));
	const index = run.findIndex(site);
	const last = run.history.limits.findLast((limit) => limit.site === index)?.epsilon ?? 0;
	const limit = last > DEFAULT_LIMIT_EPSILON ? last : Math.min(DEFAULT_LIMIT_EPSILON, ...limits);
	const epsilons = [...traffic.jobs.values()].map(
		({ spec }) => (spec?.privacy ?? spec?.query?.privacy)?.epsilon ?? 0,
	);
	return BUDGET_MARGIN * epsilons.reduce((sum, epsilon) => sum + epsilon, 0) > limit;
}

/** Whether a site's node answers a job without a person. */
export function isAutomatic({ run }: Witness, site: Site, id: string): boolean {
	const step = run.history.jobs.find((job) => job.id === id)?.step;
	const index = run.findIndex(site);
	if (step === undefined || step.kind === "trainFile" || step.epsilon === undefined) return false;
	const hasDataset = run.history.datasets.some(
		(one) =>
			one.site === index &&
			one.name === step.dataset &&
			one.isAcknowledged &&
			one.atMs <= run.history.jobs.find((job) => job.id === id)!.atMs,
	);
	return hasDataset && !run.scenario.manual?.includes(index);
}

/** Returns the site that still has a peer id, and is a running member. */
export function findMember({ members }: OpenJob, peer: string): Site | undefined {
	return members.find((site) => site.peer === peer);
}

/** Whether a job has ended without a result at a site, or the site cannot work on it. */
export function isStopped(witness: Witness, job: OpenJob, site: Site): boolean {
	const state = job.views.get(site)?.state;
	const hasEnded =
		state !== undefined && ["failed", "aborted", "rejected", "expired", "missed"].includes(state);
	const isRemoved = state === "completed" && witness.world.listActions(site, "freeDisk").length > 0;
	const lacksBudget = state === "waiting" && mayLackBudget(witness, site);
	return hasEnded || isRemoved || lacksBudget || witness.world.hasBadDisk(site);
}

/** Returns why a job must end at a node, or undefined if it may wait. */
export function findReasonToEnd(witness: Witness, job: OpenJob): string | undefined {
	const { world, run, traffic } = witness;
	const { site, id, now, views, members } = job;
	const seen = traffic.jobs.get(id);
	if (seen?.spec === undefined || world.hasBadDisk(site)) return undefined;

	const reached = members.filter((other) => world.canReach(site, other, members));
	const submitter = reached.find(({ peer }) => peer === seen.submitter);
	const aborts = run.history.jobs
		.find((one) => one.id === id)
		?.decisions.filter(({ kind }) => kind === "abort");
	if (submitter && aborts?.some((one) => one.isAcknowledged && one.site === run.findIndex(submitter)))
		return "its submitter has aborted it";

	const isAble = (other: Site) => !isStopped(witness, job, other);
	const participants = now.members.flatMap(({ peer, part }) => (PARTICIPATING.includes(part) ? peer : []));
	if (participants.length === 0) {
		const hasStarted = seen.runningSinceMs.size > 0;
		if (!hasStarted) return canStart(witness, job, seen.spec) ? "enough members can start it" : undefined;
		// The node follows a job that runs without it, or has yet to hear of the start.
		const isOver = reached.filter((other) => views.get(other)?.state === "completed" && isAble(other));
		return isOver.length > 1 ? "the others have completed it" : undefined;
	}

	const isEnough = (peers: readonly string[]) => {
		const able = peers.flatMap((peer) => findMember(job, peer) ?? []).filter(isAble);
		const needed = countNeeded(witness, seen.spec!, now.members.length, peers.length);
		return able.some(
			(one) =>
				reached.includes(one) &&
				(one === site || !peers.includes(site.peer)) &&
				world.hasGroup(one, needed, able, members),
		);
	};
	// Members that join later count only after a round of those that started.
	const first = participants.filter((peer) => !seen.lateJoiners.has(peer));
	return isEnough(participants) && isEnough(first) ? "enough participants can reach each other" : undefined;
}

/** AGR-4 and AGR-5. */
function canStart(witness: Witness, job: OpenJob, spec: SignedJob): boolean {
	const { world, traffic } = witness;
	const { answers, beganAtMs } = traffic.jobs.get(job.id)!;
	const peers = job.now.members.map(({ peer }) => peer);
	const willing = peers
		.flatMap((peer) => findMember(job, peer) ?? [])
		.filter((site) => !isStopped(witness, job, site))
		.filter(
			(site) =>
				answers.get(site.peer) ?? (isAutomatic(witness, site, job.id) && !mayLackBudget(witness, site)),
		);

	const isAwaited = (peer: string) => {
		if (spec.waitFor !== undefined) return spec.waitFor !== "quorum";
		if (spec.technique !== "query" && !hasFixedSet(spec)) return false;
		const site = traffic.findOwner(peer);
		const outages = site && !isUp(site) ? world.listHolding(site, "kill", "stop", "powerCut", "pause") : [];
		return !outages.some(({ atMs }) => atMs + NOTICED_MS < beganAtMs);
	};
	const hasRefused = (peer: string) =>
		job.now.members.some((one) => one.peer === peer && one.part === "rejected");
	const awaited = peers.filter((peer) => isAwaited(peer) && !hasRefused(peer));
	if (!awaited.every((peer) => willing.some((site) => site.peer === peer))) return false;

	// The start may include members that accepted and are now away, and the rounds must then do without them.
	const accepted = peers.filter(
		(peer) => answers.get(peer) || willing.some((site) => site.peer === peer),
	).length;
	const { assumedCorruptFraction, minimumCohort } = findRules(witness);
	const quorum = countQuorum(peers.length, Math.floor(assumedCorruptFraction * peers.length + 1e-9));
	const fewest = Math.max(
		minimumCohort,
		spec.aggregation?.minimumSurvivors ?? 0,
		(spec.aggregation?.assumedCorrupt ?? 0) + 2,
	);
	const needed = Math.max(
		quorum,
		Math.min(fewest, peers.length),
		countNeeded(witness, spec, peers.length, accepted),
	);
	return world.hasGroup(
		job.site,
		awaited.length > 0 ? Math.max(needed, willing.length) : needed,
		willing,
		job.members,
	);
}
