/** Sustained training among five organizations at default settings, behind emulated links and on loopback. */
import type { JsonObject } from "../../../node/api/common.ts";
import { roundLimit, SITES } from "../limits.ts";
import type { Links } from "../links.ts";
import type { TrainingSetting } from "../node/training.ts";
import { ALTHING, type Outcome, type Runner } from "../runner.ts";
import type { Program } from "../sandbox.ts";
import type { Row } from "../table.ts";
import type { Comparison, Conditions } from "./comparison.ts";
import { FLARE_POLL_SECONDS, readJobFile, shareJob } from "./federatedJobs.ts";
import { roundsOf, type Schedule, watchSteadyRounds } from "./steadyRounds.ts";

export const LINKS: Links = { sites: SITES, roundTripMs: 80, megabitsPerSecond: 100 };

const DATA = "digits-8x8";
/** The round trips of a secure round in which all members are present. */
const ROUND_TRIPS = { plain: 2, validated: 3 };
const TIMEOUT_MS = 900_000;

export const distant: Comparison = {
	needs: ["flare"],
	links: LINKS,
	async measure(conditions) {
		const { runner } = conditions;
		const schedule = scheduleOf(conditions, LINKS);
		const setting = { ...(await smallJob(schedule)), countsMessages: true };
		const ours = await measureOurs(runner, "distant", setting, schedule, LINKS);
		const flare = await measureFlare(runner, "distant", schedule, LINKS);
		const [seconds, roundTrips] = delayRows("Round at 80 ms", ours, ROUND_TRIPS.plain);
		return [
			{ ...seconds, peers: [flare] },
			{ ...roundTrips, peers: [flare] },
			// Every participant but the coordinator must send one message and receive one.
			{ work: "Messages per round", unit: "", figure: "messages", ours, peers: [], limit: 2 * (SITES - 1) },
		];
	},
};

export const validated: Comparison = {
	needs: [],
	links: LINKS,
	async measure(conditions) {
		const schedule = scheduleOf(conditions, LINKS);
		const setting = await smallJob(schedule, { robustness: { mode: "norm_bound", clientMomentum: 0 } });
		const ours = await measureOurs(conditions.runner, "validated", setting, schedule, LINKS);
		return delayRows("Round at 80 ms with input validation", ours, ROUND_TRIPS.validated);
	},
};

export const loopback: Comparison = {
	needs: ["flare"],
	async measure(conditions) {
		const { runner, machine } = conditions;
		const schedule = scheduleOf(conditions);
		const ours = await measureOurs(runner, "loopback", await smallJob(schedule), schedule);
		const peers = [await measureFlare(runner, "loopback", schedule)];
		const { job } = await shareJob(DATA, roundsOf(schedule), runner.folder);
		const limit = roundLimit(machine, SITES, job).seconds;
		return [{ work: "Round on loopback", unit: "s", figure: "seconds", ours, peers, limit }];
	},
};

function scheduleOf({ isShort, rounds }: Conditions, links?: Links): Schedule {
	const schedule = isShort
		? { warmUp: 3, timed: 10, stretched: 5 }
		: { warmUp: 20, timed: rounds, stretched: 15 };
	return links === undefined ? { ...schedule, stretched: 0 } : schedule;
}

function delayRows(work: string, ours: Outcome, roundTrips: number): [Row, Row] {
	const limit = (roundTrips * LINKS.roundTripMs) / 1000;
	return [
		{ work, unit: "s", figure: "seconds", ours, peers: [], limit },
		{ work: `${work}, round trips`, unit: "", figure: "roundTrips", ours, peers: [], limit: roundTrips },
	];
}

async function smallJob(schedule: Schedule, keys: JsonObject = {}) {
	const file = await readJobFile(DATA);
	return {
		data: DATA,
		spec: { ...file, training: { ...file.training, rounds: roundsOf(schedule) }, ...keys },
	};
}

export function measureOurs(
	runner: Runner,
	work: string,
	job: Omit<TrainingSetting, "rounds" | "isDistant">,
	schedule: Schedule,
	links?: Links,
): Promise<Outcome> {
	const setting: TrainingSetting = { ...job, rounds: roundsOf(schedule), isDistant: links !== undefined };
	return follow(runner, work, ALTHING, { ...runner.node("training", setting), links }, schedule);
}

async function measureFlare(
	runner: Runner,
	work: string,
	schedule: Schedule,
	links?: Links,
): Promise<Outcome> {
	const { job } = await shareJob(DATA, roundsOf(schedule), runner.folder);
	const setting = { sites: SITES, jobs: [job], pollSeconds: FLARE_POLL_SECONDS.deployed };
	const program = { ...runner.python("flare", "flare_deployment", setting), links };
	return follow(runner, work, "FLARE", program, schedule);
}

function follow(runner: Runner, work: string, system: string, program: Program, schedule: Schedule) {
	return runner.measure(work, system, { ...program, timeoutMs: TIMEOUT_MS }, (running) =>
		watchSteadyRounds(running, schedule, program.links),
	);
}
