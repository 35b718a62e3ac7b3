/** The model's weakened rules, planted in the real code in memory, each with a scene that calls for the rule. */
import { vi } from "vitest";
import { Budgets } from "#node/budget/budgets.ts";
import { RoundCharges } from "#node/jobs/tasks/roundCharges.ts";
import { MachineDriver } from "#node/machineDriver.ts";
import { FastContributor } from "#protocols/aggregation/fast/contributor.ts";
import { PairKeys } from "#protocols/aggregation/fast/pairKeys.ts";
import { FastPath } from "#protocols/aggregation/sum/fastPath.ts";
import { FullSessions } from "#protocols/aggregation/sum/fullSessions.ts";
import { SumDecision } from "#protocols/aggregation/sum/sumDecision.ts";
import { Decision } from "#protocols/decision/index.ts";
import { RULES } from "#protocols/decision/rules.ts";
import { Receipt } from "#src/privacy/kernel/release.ts";
import { FALLBACK, LATE_NOTARIZATION, restartAfter, type Scene, UNDISTURBED } from "./scenes.ts";
import type { Rule } from "./weakenings.ts";

interface Mutant {
	readonly rule: Rule;
	readonly scene: Scene;
	/** `vi.restoreAllMocks` undoes it. */
	plant(): void;
}

function refundFirstIteration(): void {
	const { settle } = RoundCharges.prototype;
	vi.spyOn(RoundCharges.prototype, "settle").mockImplementation(function (
		this: RoundCharges,
		jobId,
		decided,
	) {
		return settle.call(this, jobId, { ...decided, attempt: 1 });
	});
}

export const MUTANTS: readonly Mutant[] = [
	{
		rule: "FINAL_AFTER_SKIP",
		scene: LATE_NOTARIZATION,
		plant: () => vi.spyOn(RULES, "mayFinalize").mockImplementation((own) => own.final === undefined),
	},
	{
		rule: "SEND_BEFORE_DISK",
		scene: UNDISTURBED,
		plant() {
			const { step } = MachineDriver.prototype;
			vi.spyOn(MachineDriver.prototype, "step").mockImplementation(function (this: unknown, input) {
				const { send, ...rest } = input(0);
				step.call(this, () => ({ send }));
				step.call(this, () => rest);
			});
		},
	},
	{
		rule: "SEED_WITH_VOTE",
		scene: UNDISTURBED,
		plant: () => vi.spyOn(SumDecision.prototype, "mayRevealSeed").mockReturnValue(true),
	},
	{
		rule: "SHARES_BEFORE_DECISION",
		scene: UNDISTURBED,
		plant() {
			const { maybeOpen } = FullSessions.prototype;
			vi.spyOn(Decision.prototype, "value", "get").mockImplementation(function (this: Decision) {
				return this.notarized;
			});
			vi.spyOn(FullSessions.prototype, "maybeOpen").mockImplementation(function (this: FullSessions, out) {
				maybeOpen.call(this, out);
				this.openDecided(out);
			});
		},
	},
	{
		rule: "PAIR_KEYS_SURVIVE",
		scene: restartAfter("fast input", 1, "follower"),
		plant() {
			const { begin } = FastPath.prototype;
			vi.spyOn(PairKeys.prototype, "take").mockImplementation(
				(_, mates) => new Map(mates.map((mate) => [mate, new Uint8Array(32)])),
			);
			// The journal, and the links that are still down, would each prevent a second session too.
			vi.spyOn(SumDecision.prototype, "records", "get").mockReturnValue([]);
			vi.spyOn(FastPath.prototype, "begin").mockImplementation(function (this: FastPath) {
				return begin.call(this, new Set(this.members));
			});
		},
	},
	{
		rule: "INPUT_BEFORE_DISK",
		scene: UNDISTURBED,
		plant() {
			const { charge } = Budgets.prototype;
			vi.spyOn(Budgets.prototype, "charge").mockImplementation(async function (this: Budgets, requests) {
				void charge.call(this, requests);
				await new Promise((resolve) => process.nextTick(resolve));
				return new Receipt(requests);
			});
		},
	},
	{
		rule: "ONE_CHARGE_A_ROUND",
		scene: restartAfter("input", 0, "leader"),
		plant: () => vi.spyOn(RoundCharges.prototype, "chargeAgain").mockResolvedValue(),
	},
	{
		rule: "CHARGE_AFTER_RESTART",
		scene: restartAfter("fast input", 1, "follower"),
		plant() {
			const { of } = FastPath;
			vi.spyOn(FastPath, "of").mockImplementation((config, options) => of(config, options, false));
		},
	},
	{ rule: "REFUND_AFTER_SKIP", scene: LATE_NOTARIZATION, plant: refundFirstIteration },
	{ rule: "REFUND_AFTER_FALLBACK", scene: FALLBACK, plant: refundFirstIteration },
	{
		rule: "FALLBACK_KEEPS_NOISE",
		scene: FALLBACK,
		plant() {
			const { keep } = FastContributor.prototype;
			vi.spyOn(FastContributor.prototype, "keep").mockImplementation(function (
				this: FastContributor,
				values,
				fast,
			) {
				keep.call(this, fast?.vector ?? values);
			});
		},
	},
];
