/** Secure aggregation without a network, compared with Flower's SecAgg+. */

import { amount } from "../../results/results.ts";
import { CORES, maskingSeconds, unmaskingSeconds } from "../limits.ts";
import { ALTHING } from "../runner.ts";
import { inTurns } from "../turns.ts";
import type { Comparison } from "./comparison.ts";

const BITS = 16;
/** Flower leaves the number of shares to the user. This value covers a client and 20 neighbors. */
const FLOWER_SHARES = 21;
/** Flower needs minutes for a larger cohort. */
const MAX_FLOWER_PARTICIPANTS = 100;

export const sum: Comparison = {
	needs: ["flower"],
	async measure({ runner, machine, isShort }) {
		const measured = async (participants: number, parameters: number) => {
			const work = `Secure aggregation, ${amount(participants)} participants, ${amount(parameters)} parameters`;
			const setting = { participants, parameters, bits: BITS, shares: Math.min(participants, FLOWER_SHARES) };
			const althing = () => runner.measure(work, ALTHING, runner.node("sum", setting));
			const flower = () => runner.measure(work, "Flower", runner.python("flower", "flower_sum", setting));
			const [ours, ...peers] =
				participants > MAX_FLOWER_PARTICIPANTS ? [await althing()] : await inTurns(althing, flower);
			const vectorBytes = (parameters * BITS) / 8;
			const participant = maskingSeconds(machine, ours.figures.neighbours ?? Number.NaN, vectorBytes);
			const coordinator = unmaskingSeconds(machine, participants, vectorBytes);
			const all = participants * participant + coordinator;
			const limits = { participant, coordinator, all, elapsed: all / CORES };
			return (figure: keyof typeof limits, what: string) => {
				return { work: `${work}, ${what}`, unit: "s", figure, ours, peers, limit: limits[figure] };
			};
		};
		const many = await measured(isShort ? 10 : 100, 100_000);
		const long = await measured(5, isShort ? 500_000 : 10_000_000);
		const most = await measured(isShort ? 130 : 1000, 100_000);
		return [
			many("participant", "CPU per participant"),
			long("coordinator", "coordinator CPU"),
			long("all", "total CPU"),
			most("elapsed", "elapsed"),
		];
	},
};
