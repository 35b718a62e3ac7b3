/** The transfer of a large model's round behind emulated links. */
import type { JsonObject } from "../../../node/api/common.ts";
import { largeJob } from "../../daemons/large.ts";
import type { Links } from "../links.ts";
import type { Outcome, Runner } from "../runner.ts";
import type { Row } from "../table.ts";
import type { Comparison } from "./comparison.ts";
import { LINKS, measureOurs } from "./distant.ts";
import { roundsOf, type Schedule, watchSteadyRounds } from "./steadyRounds.ts";

const PARAMETERS = { full: 25_000_000, short: 2_000_000 };
/** Dividing the model and the links' rate alike keeps the limit, and divides the computing on the shared cores. */
const SCALE = 10;
/** Without noise the ring has 32 bits. With noise it may have fewer, and the limit would be lower. */
const VALUE_BYTES = 4;
/** A job's first round sets up keys, and is not steady. */
const SCHEDULE: Schedule = { warmUp: 1, timed: 1, stretched: 0 };

export const transfer: Comparison = {
	needs: [],
	links: LINKS,
	async measure({ runner, isShort }) {
		const parameters = PARAMETERS[isShort ? "short" : "full"];
		const round = `Round of ${parameters / 1e6} million parameters`;
		const measured = await measureTransfer(runner, "transfer", parameters, LINKS);
		const alone = (part: string, figure: string) => ({
			...measured,
			work: `${round}, ${part}`,
			figure,
			peers: [],
		});
		const rows = [
			{ ...measured, work: `${round}, transfer` },
			alone("bytes on the busiest link at its full rate", "busiestLinkSeconds"),
			alone("with computing", "seconds"),
		];
		return isShort ? rows : [...rows, await scaledDown(runner)];
	},
};

async function scaledDown(runner: Runner): Promise<Row> {
	const parameters = PARAMETERS.full / SCALE;
	const links = { ...LINKS, megabitsPerSecond: LINKS.megabitsPerSecond / SCALE };
	return {
		...(await measureTransfer(runner, "scaled transfer", parameters, links)),
		work: `Scaled down: round of ${parameters / 1e6} million parameters at ${links.megabitsPerSecond} Mbit/s, transfer`,
	};
}

async function measureTransfer(
	runner: Runner,
	name: string,
	parameters: number,
	links: Links,
): Promise<Omit<Row, "work">> {
	const rounds = roundsOf(SCHEDULE);
	const spec = { ...largeJob(parameters, rounds, 0), robustness: { mode: "none" } };
	const setting = { data: spec.data.set, spec: spec as unknown as JsonObject, isLarge: true };
	const ours = await measureOurs(runner, name, setting, SCHEDULE, links);
	const vectorBytes = VALUE_BYTES * parameters;
	const program = { ...runner.python("numeric", "tcp_all_reduce", { vectorBytes, rounds }), links };
	const plain = await runner.measure(name, "Plain TCP", program, (running) =>
		watchSteadyRounds(running, SCHEDULE, links),
	);
	// In an all-reduce, each site sends and receives 2 (n - 1) / n vectors.
	const limit = (((2 * (links.sites - 1)) / links.sites) * 8 * vectorBytes) / (links.megabitsPerSecond * 1e6);
	return {
		unit: "s",
		figure: "transferSeconds",
		ours: ifWhole(ours, limit),
		peers: [ifWhole(plain, limit)],
		limit,
	};
}

/** No all-reduce needs fewer bytes than the limit, so some of them would have passed outside the timed round. */
function ifWhole(outcome: Outcome, limitSeconds: number): Outcome {
	const isPartial = outcome.figures.busiestLinkSeconds! < limitSeconds;
	return isPartial ? { ...outcome, figures: {}, failure: "part of the transfer was not timed" } : outcome;
}
