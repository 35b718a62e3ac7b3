/**
 * The `federated_learning` technique: trains a model over many rounds of secure aggregation. The catalog extends it
 * with rounds by gossip and under MPC.
 */

import { AlthingError } from "#crypto/error.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import type { JobPlan } from "../../jobs/jobPlan.ts";
import { schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import { recordCap } from "../../jobs/keys/recordCap.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import type { Participation } from "../../jobs/participation.ts";
import { inWords, type LabeledValue, modelSetting } from "../../jobs/results/presentation.ts";
import type { ForeseenTask, SumPlan } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import type { JobTraits, PrivacyGuarantee } from "../../jobs/traits.ts";
import { guaranteeOf } from "../../jobs/traits.ts";
import { parameterCount } from "../../learning/model.ts";
import type { ChargeView } from "../../privacy/budget/charges.ts";
import { foreseeParticipation } from "../../privacy/correlatedNoise/encoder.ts";
import { calibrationRounds } from "./automatic/calibratedNetwork.ts";
import { trainingDisclosure } from "./disclosure.ts";
import { isFinalEvaluation, protocolRounds, withFinalEvaluation } from "./evaluation/evaluationBudget.ts";
import { finalMechanism, finalRing, tallyBytes, testRecordRoom } from "./evaluation/finalEvaluation.ts";
import { isAdditive, scheduleOf } from "./job/additiveChoice.ts";
import { isAutomatic, MEASURING_ROUNDS, withDefaultCalibration } from "./job/automaticChoice.ts";
import { unfitForCycles } from "./job/correlationChoice.ts";
import { withSingleMomentum } from "./job/defaultRobustness.ts";
import { type JobSpec, jobFileSchema } from "./job/jobSchema.ts";
import { jobSpecHash, type ResolvedJobSpec, resolveJobSpec, validated } from "./job/jobSpec.ts";
import { isForApp, loopGuarantee, loopOf } from "./job/loopChoice.ts";
import { requireTokens, withErrorReports } from "./job/modelChoice.ts";
import { monitoredMetric } from "./job/monitoredMetric.ts";
import { keepsLocalState } from "./job/personalizationChoice.ts";
import { personBounds, recordRate } from "./job/privacyChoice.ts";
import { refuseRemovedOptions } from "./job/removedOptions.ts";
import { argumentsText } from "./job/scriptArguments.ts";
import { startingModelOf } from "./job/startingModel.ts";
import { usesAllRecords } from "./job/statisticsChoice.ts";
import { loopRing } from "./ownLoop/loopRound.ts";
import {
	levelCharged,
	ownSlack,
	requireNegligibleSlack,
	totalCharges,
	trainingCharges,
} from "./plan/charges.ts";
import { expectedBatchOf, fitsPublicBatch, followsDeclaredSizes } from "./plan/declaredBatch.ts";
import { trainingFootprint } from "./plan/footprint.ts";
import { describeRing } from "./plan/narrowPlan.ts";
import { networkModel, roundPasses } from "./plan/opaque.ts";
import { globalParameterCount, modelOf, noiseLevelOf, planHash, planTraining } from "./plan/plan.ts";
import { requireProjectionRoom } from "./plan/projectionRoom.ts";
import { splitShareOf, type TrainingPlan, widestFastSet } from "./plan/trainingPlan.ts";
import { bufferOf } from "./release/bufferedRounds.ts";
import { publicBytesOf } from "./release/clearUpdate.ts";
import { decodeGlobalState, encodeGlobalState, initialState } from "./release/globalState.ts";
import { describeNarrowRound } from "./release/narrow/scales.ts";
import { inputValidationRules } from "./release/robustUpdate.ts";
import { findRoundLength } from "./release/shortRounds.ts";
import { sharedChoiceOf, validatesInputs } from "./robustness/robustnessChoice.ts";
import { contributorsOf } from "./selection/cohort.ts";

export type TrainingTechnique = Technique<JobSpec, ResolvedJobSpec, TrainingPlan>;

export const training: TrainingTechnique = {
	name: "federated_learning",
	trains: true,
	tracked: true,
	schema: jobFileSchema,
	validated,
	refuseRemovedOptions,
	proposed: (spec) => {
		const evaluated = withSingleMomentum(withFinalEvaluation(spec));
		return withErrorReports(withDefaultCalibration(evaluated));
	},
	resolved: resolveJobSpec,
	hash: jobSpecHash,
	traits,
	disclosure: trainingDisclosure,
	present: (spec) => ({
		subject: inWords(spec.model.kind),
		method: inWords(spec.training.algorithm),
		settings: [
			modelSetting(spec.model.kind, `${parameterCount(modelOf(spec)).toLocaleString("en")} parameters`),
			...shapeSettings(spec),
			...automaticSettings(spec),
			...personSettings(spec),
			...trainerSettings(spec),
		],
	}),
	plan: planTraining,
	jobPlan: (spec, who, plan) => {
		if (!runsOnSums(spec)) throw new TypeError("a job without sums must be planned through the catalog");
		return loopOf(spec) === undefined ? sumPlan(spec, who, plan) : loopPlan(spec, who, plan);
	},
	unfit,
	workerTasks: async (sites, helpers) =>
		(await import("./workerTasks.ts")).trainingWorkerTasks(sites, undefined, helpers),
};

/** Whether a job's rounds use secure aggregation, so that {@link training} runs it without an extension. */
export function runsOnSums(spec: JobSpec): boolean {
	return spec.training.schedule !== "gossip" && sharedChoiceOf(spec) === undefined;
}

function trainerSettings(spec: ResolvedJobSpec): LabeledValue[] {
	const { model, training } = spec;
	const [loop, monitored] = [loopOf(spec), monitoredMetric(spec)];
	const stop =
		training.patience === undefined
			? ""
			: `; stops after ${training.patience} evaluations without improvement`;
	const settings = {
		code: "bundle" in model && `version ${model.code.slice(0, 12)} of trainer ${model.name}`,
		arguments: model.kind === "trainer" && argumentsText(model.arguments),
		"best model": monitored && `the ${monitored.goal} ${monitored.name}${stop}`,
		guarantee: loop && loopGuarantee(loop),
	};
	return Object.entries(settings).flatMap(([label, value]) => (value ? [{ label, value }] : []));
}

function shapeSettings(spec: ResolvedJobSpec): LabeledValue[] {
	const { inputShape } = modelOf(spec);
	if (inputShape === undefined || "inputShape" in spec.model) return [];
	return [{ label: "input shape", value: `[${inputShape.join(", ")}], assumed from the schema` }];
}

function automaticSettings(spec: ResolvedJobSpec): LabeledValue[] {
	if (!isAutomatic(spec)) return [];
	const { training, privacy } = spec;
	const sampled = privacy.mechanism === "none" ? "" : ` at sampling rate ${privacy.samplingRate}`;
	const [measuring, calibrating] = measuringAndCalibrating(spec);
	const steps = `${training.rounds - measuring - calibrating} train`;
	const last = calibrating === 0 ? ` and ${steps}` : `, ${steps} and ${calibrating} calibrate`;
	return [
		{ label: "optimizer", value: `automatic; ${measuring} rounds standardize the columns${last}${sampled}` },
	];
}

/** Returns the number of the first rounds, which measure the columns, and of the last, which calibrate. */
function measuringAndCalibrating(spec: ResolvedJobSpec): [number, number] {
	if (!isAdditive(spec)) return [MEASURING_ROUNDS, calibrationRounds(spec, modelOf(spec))];
	const { covariances, cells, calibration } = scheduleOf(spec);
	return [covariances, calibration - cells];
}

function personSettings({ privacy }: JobSpec): LabeledValue[] {
	const { rowsPerPerson } = personBounds(privacy) ?? {};
	if (rowsPerPerson === undefined) return [];
	const rows = rowsPerPerson === 1 ? "one row" : `the mean of up to ${rowsPerPerson} rows`;
	return [
		{ label: "per person", value: `${rows}, drawn at random in each step; metrics weight persons equally` },
	];
}

function traits(spec: ResolvedJobSpec): JobTraits {
	const { training, selection, privacy, model } = spec;
	const buffer = (participants: number) => bufferOf(training, participants);
	const withoutSums = !runsOnSums(spec);
	return {
		rounds: training.rounds,
		promise: privacyGuaranteeOf(spec),
		run: training.schedule === "gossip" ? "gossip" : withoutSums ? "training_on_shares" : "training",
		sums: training.schedule === "gossip" || withoutSums ? "none" : training.schedule,
		showsContributions: spec.robustness?.mode === "clear" || training.schedule === "gossip",
		revealsProjections: spec.robustness?.mode === "reputation",
		hidesInputs: withoutSums && training.schedule !== "gossip",
		hasNoiseHistory: privacy.mechanism === "distributed_gaussian" && privacy.correlation !== "none",
		localMetrics: training.schedule === "gossip",
		selection,
		contributors: (participants) => buffer(participants)?.capacity ?? contributorsOf(selection, participants),
		buffer,
		cohortSize: spec.aggregation.cohortSize,
		model: networkModel(spec, () => parameterCount(modelOf(spec))),
		start: startingModelOf(spec),
		countsRecordsLate: isForApp(spec),
		...(usesAllRecords(spec) && { trainsOnAllRecords: true }),
		...(training.patience !== undefined && { finishesEarly: true }),
		...("errorReports" in model && { reportsErrors: model.errorReports === true }),
		...(spec.model.kind === "trainer" &&
			spec.model.bundle && {
				code: {
					name: spec.model.name,
					code: spec.model.code,
					...(spec.model.arguments && { arguments: spec.model.arguments }),
				},
			}),
		requireSafe: () => {
			refuseRemovedOptions(spec);
			requireTokens(spec);
			requireProjectionRoom(spec);
		},
		joinable: isJoinable(spec),
		siteState: keepsLocalState(spec) ? "if_summed" : "none",
		personalizes: spec.personalization !== undefined,
		recorded: { privacy, mechanism: privacy.mechanism, model },
	};
}

/**
 * Whether members can join a running job. They cannot if participants' indices carry over between rounds
 * (reputations), if the state is scaled by their number (correlated noise, control variates), or if
 * there is no common next round.
 */
function isJoinable({ training, privacy, robustness }: ResolvedJobSpec): boolean {
	const isCorrelated = privacy.mechanism === "distributed_gaussian" && privacy.correlation !== "none";
	const isByPlace = robustness?.mode === "reputation" || robustness?.mode === "secret_sharing";
	return (
		training.schedule === "synchronous" && training.algorithm !== "scaffold" && !isCorrelated && !isByPlace
	);
}

function privacyGuaranteeOf({ privacy }: ResolvedJobSpec): PrivacyGuarantee | undefined {
	if (privacy.mechanism === "none") return undefined;
	const { mechanism, epsilon } = privacy;
	const adaptive = mechanism === "distributed_gaussian" && privacy.noiseSchedule === "adaptive";
	return { ...guaranteeOf(privacy, personBounds(privacy)), ...(adaptive && { filterEpsilon: epsilon }) };
}

/** Returns the part of the plan that all schedules share. */
export function commonPlan(spec: ResolvedJobSpec, who: Participation, plan: TrainingPlan) {
	requireNegligibleSlack(spec, plan, who);
	requireRoomForDeclared(spec, who, plan);
	return {
		rounds: protocolRounds(spec.training),
		hash: planHash(jobSpecHash(spec), plan, who),
		planned: plan,
		testRecordRoom:
			plan.final && testRecordRoom(spec.privacy, who, spec.training.testRecordsPerSite, plan.final.quality),
		initialState: (jobId: string, seed: Uint8Array, start?: Float32Array) =>
			encodeGlobalState(initialState(spec, plan, jobId, seed, start)),
		charges: (facts) => trainingCharges(spec, plan, who, facts),
		total: totalCharges(spec, plan),
		foresee: (task) => foreseeContribution(spec, plan, task),
		ownSlack: ownSlack(spec, plan, who),
		footprintBytes: (facts) => trainingFootprint(spec, plan, facts),
		messageBytes: Math.max(
			packedSize(plan.length, plan.encoding.modulusBits),
			Float32Array.BYTES_PER_ELEMENT * globalParameterCount(plan),
			tallyBytes(plan.final),
		),
		passes: roundPasses(spec, plan),
		mechanism: (round, charges) => mechanismOf(spec, plan, round, charges),
	} satisfies JobPlan & Pick<SumPlan, "initialState" | "foresee">;
}

function foreseeContribution(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	{ round, state, history }: ForeseenTask,
) {
	const { rounds } = spec.training;
	if (round >= rounds) return {};
	const adapted = plan.allocation === undefined ? {} : decodeGlobalState(state, globalParameterCount(plan));
	return {
		level: noiseLevelOf(plan, round, rounds, adapted),
		participations:
			plan.correlation === undefined ? [] : [foreseeParticipation(plan.correlation, history, round)],
	};
}

/**
 * The kernel refuses a training set that is too large for the plan's batch, which would show its exact size.
 * @throws AlthingError `privacy.misuse`
 */
function requireRoomForDeclared(spec: ResolvedJobSpec, who: Participation, plan: TrainingPlan): void {
	const { privacy, training } = spec;
	if (privacy.mechanism !== "distributed_gaussian" || privacy.unit === "client") return;

	const needed = training.expectedBatch ?? recordRate(privacy) * recordCap(undefined, who);
	if (expectedBatchOf(spec, plan) >= needed) return;
	throw new AlthingError(
		"privacy.misuse",
		"The plan's batch has no room for the declared sizes. This is a bug in the technique; please report it.",
	);
}

function sumPlan(spec: ResolvedJobSpec, who: Participation, plan: TrainingPlan): SumPlan {
	const stateOf = (state: Uint8Array) => decodeGlobalState(state, plan.parameterCount);
	const { modulusBits, wrapProbability } = plan.narrow?.kind === "noised" ? plan.narrow : plan.encoding;
	return {
		...commonPlan(spec, who, plan),
		length: plan.length,
		modulusBits,
		wrapProbability,
		ring: describeRing(spec, plan),
		...(plan.narrow?.kind === "scaled" && {
			narrowFrom: (state: Uint8Array) => describeNarrowRound({ spec, plan }, stateOf(state)),
		}),
		...(isAdditive(spec) && { lengthIn: (round: number) => findRoundLength(plan, round) }),
		publicBytes: publicBytesOf(plan),
		evaluationRing: plan.final && finalRing(plan.final),
		...(validatesInputs(spec)
			? { screening: (state: Uint8Array) => inputValidationRules(spec, plan, stateOf(state)) }
			: {}),
	};
}

function loopPlan(spec: ResolvedJobSpec, who: Participation, plan: TrainingPlan): SumPlan {
	const usual = sumPlan(spec, who, plan);
	const ring = loopRing(spec, plan.parameterCount);
	const bytes = (ring.length * ring.modulusBits) / 8;
	// The best model is in the stored state, in the decoded one and in the next.
	const bestBytes =
		monitoredMetric(spec) === undefined ? 0 : 3 * Float32Array.BYTES_PER_ELEMENT * plan.parameterCount;
	return {
		...usual,
		...ring,
		wrapProbability: 0,
		evaluationRing: plan.final && loopRing(spec, 0),
		messageBytes: bytes,
		// The vector and its sum are twice as long as usual, and each is also held as doubles.
		footprintBytes: (facts) => usual.footprintBytes(facts) + 4 * bytes + bestBytes,
		mechanism: () => ({ noiseMultiplier: 0 }),
	};
}

function mechanismOf(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	round: number,
	charges: readonly ChargeView[],
): object {
	const { privacy, training } = spec;
	if (isFinalEvaluation(training, round)) return finalMechanism(plan.final!);
	const level =
		plan.allocation === undefined
			? noiseLevelOf(plan, round, training.rounds, {})
			: levelCharged(spec, plan, charges);
	const noise = level === undefined ? undefined : plan.noise[level];
	const split = noise && splitShareOf(plan, noise, widestFastSet(plan));
	return {
		sensitivity: plan.encoding.sensitivity,
		noiseMultiplier: noise?.noiseMultiplier,
		sigmaLocal: noise?.parameterSigma,
		// A round's result does not say whether its session was fast, so the record has the range of the share.
		...(split && { leastSigmaLocal: split.sigmaFast }),
		...(privacy.mechanism === "none"
			? {}
			: {
					samplingRate: privacy.samplingRate,
					clippingNorm: privacy.clippingNorm,
					privacyUnit: privacy.unit,
					...personBounds(privacy),
				}),
	};
}

function unfit(spec: ResolvedJobSpec, own: OwnRecords): Unfit | undefined {
	const other = schemaMismatch(spec, own) ?? unfitForCycles(spec, own);
	const rows = own.trainingRows + (usesAllRecords(spec) ? own.heldOutRows : 0);
	if (other !== undefined || followsDeclaredSizes(spec) || fitsPublicBatch(spec, rows)) return other;
	return {
		code: "job.batch_too_small",
		reason: `this participant alone samples more than the job's public batch size. Raise training.${spec.privacy.mechanism === "site_gaussian" ? "localBatch" : "expectedBatch"} to at least the sampling rate times the largest training set`,
	};
}
