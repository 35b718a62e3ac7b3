/** The transfer of a large model's round behind emulated links. */
import type { JsonObject } from "../../../node/api/common.ts";
import { largeJob } from "../../daemons/large.ts";
import { SITES } from "../limits.ts";
import type { Comparison } from "./comparison.ts";
import { LINKS, measureOurs } from "./distant.ts";
import { roundsOf, type Schedule } from "./steadyRounds.ts";

const LARGE_PARAMETERS = { full: 25_000_000, short: 2_000_000 };
/** A job's first round sets up keys, and is not steady. */
const LARGE: Schedule = { warmUp: 1, timed: 1, stretched: 0 };

export const transfer: Comparison = {
	needs: [],
	links: LINKS,
	async measure({ runner, isShort }) {
		const parameters = LARGE_PARAMETERS[isShort ? "short" : "full"];
		// Without noise the ring has 32 bits. With noise it may have fewer, and the limit would be lower.
		const spec = { ...largeJob(parameters, roundsOf(LARGE), 0), robustness: { mode: "none" } };
		const setting = { data: spec.data.set, spec: spec as unknown as JsonObject, isLarge: true };
		const measured = await measureOurs(runner, "transfer", setting, LARGE, LINKS);
		// In an all-reduce, each site sends and receives 2 (n - 1) / n vectors.
		const limit = (((2 * (SITES - 1)) / SITES) * 32 * parameters) / (LINKS.megabitsPerSecond * 1e6);
		// No all-reduce needs fewer bytes, so some of them would have passed outside the timed round.
		const isPartial = measured.figures.busiestLinkSeconds! < limit;
		const ours = isPartial
			? { ...measured, figures: {}, failure: "part of the transfer was not timed" }
			: measured;
		const row = (part: string, figure: string) => {
			const work = `Round of ${parameters / 1e6} million parameters, ${part}`;
			return { work, unit: "s", figure, ours, peers: [], limit };
		};
		return [
			row("transfer", "transferSeconds"),
			row("bytes on the busiest link at its full rate", "busiestLinkSeconds"),
			row("with computing", "seconds"),
		];
	},
};
