/**
 * Fault injection: kills and restarts a participant and then the coordinator, or kills a fraction of the
 * participants together. Each step waits for the rounds that show its effect, and fails if they do not occur.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../crypto/error.ts";
import type { Daemon } from "./daemon.ts";
import { until, within } from "./deadline.ts";
import type { RoundReport } from "./eventFeed.ts";
import { slowly } from "./pacing.ts";
import type { Reporter } from "./reporter.ts";
import type { Rounds } from "./rounds.ts";

/** The number of rounds that a killed node misses before it is restarted. */
const ROUNDS_AWAY = 2;
/**
 * A node is restarted after this long even if no round has finished, because the job may be waiting for it.
 */
const LONGEST_AWAY_MS = 15_000;
/** The downtime of a node that the job cannot continue without. */
const BRIEFLY_AWAY_MS = 3000;
const CATCH_UP_TIMEOUT_MS = 60_000;
/** The scripted scenario needs this many rounds for two kills and two restarts. */
export const MIN_ROUNDS_FOR_SCRIPT = 20;
const MIN_ROUNDS_FOR_DROP = 5;
const PHASE_TIMEOUT_MS = 60_000;

export interface Stage {
	readonly daemons: readonly Daemon[];
	readonly rounds: Rounds;
	readonly plannedRounds: number;
	readonly phaseTimeoutMs: number;
	/** The number of nodes that may be down without stalling the job. It can be negative. */
	readonly mayBeDown: number;
	readonly job: string;
	/** Returns the most recently reported coordinator. */
	readonly coordinator: () => string | undefined;
	/** Resolves with the round number when any node starts collecting updates for `round` or a later round. */
	readonly inputPhase: (round: number) => Promise<number>;
	readonly reporter: Reporter;
	readonly signal: AbortSignal;
}

/** The failures and recoveries that occurred, for the summary. */
export interface Incidents {
	readonly killed: string[];
	readonly returned: string[];
	/** The coordinators that were killed, and their successors. */
	readonly takeovers: { readonly killed: string; readonly successor: string; readonly round: number }[];
}

/** Whether the job has too few rounds for a scenario. If so, prints a notice. */
function isTooShort({ plannedRounds, reporter }: Stage, leastRounds: number): boolean {
	if (plannedRounds >= leastRounds) return false;
	const text = `With fewer than ${leastRounds} rounds, no node is killed.`;
	reporter.say("scenario.skipped", text, { leastRounds }, "faint");
	return true;
}

/**
 * Kills and restarts a participant, then the coordinator. The next in line takes over if the job can spare a
 * node.
 */
export async function scriptedScenario(stage: Stage): Promise<Incidents> {
	const incidents: Incidents = { killed: [], returned: [], takeovers: [] };
	if (isTooShort(stage, MIN_ROUNDS_FOR_SCRIPT)) return incidents;
	const { rounds, plannedRounds } = stage;
	const start = await rounds.reached(Math.max(2, Math.floor(plannedRounds * 0.15)));
	const participant = survivorOtherThan(stage, coordinatorOf(stage, start));
	await keepAway(stage, incidents, participant, "participant");
	const latest = await bringBack(stage, incidents, [participant]);

	// A job that samples participants may not select the restarted node until its last rounds.
	if (latest.round + ROUNDS_AWAY >= plannedRounds) {
		const text = "Too few rounds are left to kill the coordinator.";
		stage.reporter.say("scenario.shortened", text, { round: latest.round }, "faint");
		return incidents;
	}
	const coordinator = daemonOf(stage, coordinatorOf(stage, latest));
	await keepAway(stage, incidents, coordinator, "coordinator");
	await bringBack(stage, incidents, [coordinator]);
	return incidents;
}

/** Kills and restarts one node of a job that has no coordinator. */
export async function leaderlessScenario(stage: Stage): Promise<Incidents> {
	const incidents: Incidents = { killed: [], returned: [], takeovers: [] };
	if (isTooShort(stage, MIN_ROUNDS_FOR_SCRIPT)) return incidents;
	const { rounds, plannedRounds, daemons } = stage;
	await rounds.reached(Math.max(2, Math.floor(plannedRounds * 0.3)));
	const participant = daemons.at(-1)!;
	await keepAway(stage, incidents, participant, "participant");
	await comeBack(stage, incidents, participant);
	return incidents;
}

/** Kills a fraction of the participants while a round collects updates, then restarts them together. */
export async function dropScenario(stage: Stage, share: number): Promise<Incidents> {
	const incidents: Incidents = { killed: [], returned: [], takeovers: [] };
	if (isTooShort(stage, MIN_ROUNDS_FOR_DROP)) return incidents;
	const { rounds, plannedRounds, reporter, daemons, signal } = stage;
	const start = await rounds.reached(Math.max(2, Math.floor(plannedRounds * 0.3)));
	const count = Math.max(1, Math.round(share * daemons.length));
	const during = await within(stage.inputPhase(start.round + 1), {
		what: "a round to collect updates",
		timeoutMs: PHASE_TIMEOUT_MS,
		signal,
	});
	const coordinator = coordinatorOf(stage, start);
	const victims = daemons
		.filter(({ peer }) => peer !== coordinator && start.survivors.includes(peer))
		.slice(-count);
	await Promise.all(victims.map((victim) => victim.kill()));
	const names = victims.map(({ name }) => name);
	incidents.killed.push(...names);
	reporter.say(
		"nodes.killed",
		`>> ${names.join(", ")} killed while round ${during} collects updates (kill -9, ${victims.length} of ${daemons.length} participants)`,
		{ organizations: names, duringRound: during },
		"notable",
	);
	if (victims.length > stage.mayBeDown) await briefly(stage, victims.length);
	else await awhile(stage, during + ROUNDS_AWAY);
	await bringBack(stage, incidents, victims);
	return incidents;
}

/** Kills a node, and waits for the rounds that it should miss. */
async function keepAway(
	stage: Stage,
	incidents: Incidents,
	daemon: Daemon,
	role: "participant" | "coordinator",
): Promise<void> {
	const { rounds, reporter } = stage;
	const before = rounds.latest?.round ?? 0;
	await daemon.kill();
	incidents.killed.push(daemon.name);
	reporter.say(
		`${role}.killed`,
		`>> ${daemon.name}${role === "coordinator" ? ", the coordinator," : ""} killed without warning after round ${before} (kill -9)`,
		{ organization: daemon.name, peer: daemon.peer, afterRound: before },
		"notable",
	);
	if (stage.mayBeDown < 1) return await briefly(stage, 1);
	if (role === "coordinator") {
		const isTakenOver = ({ round, coordinator }: RoundReport) =>
			round > before && coordinator !== daemon.peer;
		const after = await rounds.next(
			`a coordinator other than ${daemon.name} to finish a round`,
			(report) => isTakenOver(report) || report.round >= stage.plannedRounds,
		);
		if (!isTakenOver(after)) return;
		const { coordinator = "", term = 0 } = after;
		const successor = daemonOf(stage, coordinator).name;
		incidents.takeovers.push({ killed: daemon.name, successor, round: after.round });
		reporter.say(
			"coordinator.takeover",
			`>> ${successor}, next in line, took over as coordinator and finished round ${after.round}`,
			{ organization: successor, peer: coordinator, term, round: after.round },
			"good",
		);
	}
	await awhile(stage, before + ROUNDS_AWAY);
}

/**
 * Restarts nodes and waits until they are among a round's survivors. If the job ends first, they still
 * receive its model.
 */
function bringBack(stage: Stage, incidents: Incidents, daemons: readonly Daemon[]): Promise<RoundReport> {
	const { rounds, plannedRounds, reporter } = stage;
	const names = daemons.map(({ name }) => name).join(" and ");
	// The latest round may predate the kill, so it does not show that they have returned.
	const before = rounds.latest?.round ?? 0;
	reporter.say("rounds.slowed", `   the testnet slows the rounds so that ${names} can rejoin`, {}, "faint");
	return slowly(stage, async () => {
		await Promise.all(daemons.map((daemon) => comeBack(stage, incidents, daemon)));
		return await rounds.next(
			`${names} to participate again`,
			({ round, survivors }) =>
				round >= plannedRounds || (round > before && daemons.every(({ peer }) => survivors.includes(peer))),
		);
	});
}

/** Waits briefly instead of waiting for rounds, which may need the nodes that are down. */
async function briefly({ daemons, reporter, signal }: Stage, down: number): Promise<void> {
	const running = daemons.length - down;
	reporter.say(
		"rounds.wait",
		`   this job may not complete a round with ${running} of ${daemons.length} nodes, so the testnet does not wait for one`,
		{ running },
		"faint",
	);
	await sleep(BRIEFLY_AWAY_MS, undefined, { signal });
}

/** Waits for a round, or gives up when the job appears to need the nodes that are down. */
async function awhile({ rounds, signal }: Stage, round: number): Promise<void> {
	const agreed = rounds.reached(round).then(() => undefined);
	agreed.catch(() => undefined);
	await Promise.race([agreed, sleep(LONGEST_AWAY_MS, undefined, { signal, ref: false })]);
}

async function comeBack(
	{ rounds, job, reporter, signal }: Stage,
	incidents: Incidents,
	daemon: Daemon,
): Promise<void> {
	reporter.say(
		"node.restarted",
		`>> ${daemon.name} restarts with its existing data directory`,
		{ organization: daemon.name },
		"notable",
	);
	await daemon.start(signal);
	const resumed = (await daemon.client.call("job.show", { job })).round;
	const caughtUp = await until(
		async () => {
			const { round } = await daemon.client.call("job.show", { job });
			return round >= (rounds.latest?.round ?? 0) ? round : undefined;
		},
		{ what: `${daemon.name} to catch up with the others`, timeoutMs: CATCH_UP_TIMEOUT_MS, signal },
		() => `the others are at round ${rounds.latest?.round}`,
	);
	incidents.returned.push(daemon.name);
	reporter.say(
		"node.caught_up",
		`>> ${daemon.name} is back and has caught up to round ${caughtUp} (its journal ended at round ${resumed})`,
		{ organization: daemon.name, resumedAt: resumed, round: caughtUp },
		"good",
	);
}

/** Returns the most recently announced coordinator, or else the given round's. */
function coordinatorOf({ coordinator }: Stage, round: RoundReport): string {
	return coordinator() ?? round.coordinator ?? "";
}

function daemonOf({ daemons }: Stage, peer: string): Daemon {
	const daemon = daemons.find((candidate) => candidate.peer === peer);
	if (daemon !== undefined) return daemon;
	throw new AlthingError("testnet.unknown_peer", `${peer} is not one of the testnet's organizations.`);
}

/** Picks the last eligible node, because users tend to inspect the first node's files. */
function survivorOtherThan({ daemons, rounds }: Stage, coordinator: string): Daemon {
	const survivors = rounds.latest?.survivors ?? [];
	const candidates = daemons.filter(({ peer }) => peer !== coordinator && survivors.includes(peer));
	const chosen = candidates.at(-1);
	if (chosen !== undefined) return chosen;
	throw new AlthingError(
		"testnet.no_participant",
		"There is no participant to kill other than the coordinator.",
	);
}
