/**
 * The global state: the model's parameters, the server optimizer's state, and whatever later rounds need from
 * earlier ones. It is bit-identical at every node, and a quorum certifies its SHA-256 after each round.
 */

import { z } from "zod";
import { joined, sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { float32AsBytes, float32InBytes, float64ToBytes } from "#src/learning/littleEndian.ts";
import { initialParameters, parameterCount } from "#src/learning/model.ts";
import { decodeOptimizerState, initialOptimizerState, optimizerStateParts } from "#src/learning/optimizer.ts";
import type { DecoderState } from "#src/privacy/correlatedNoise/decoder.ts";
import { additiveStateSchema, encodeAdditiveState } from "../additive/additiveState.ts";
import { networkOf } from "../additive/network.ts";
import { automaticStateSchema } from "../automatic/automaticState.ts";
import { finiteVector } from "../automatic/storedVectors.ts";
import { isAdditive } from "../job/additiveChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { optimizerOf } from "../job/trainingChoice.ts";
import {
	type AllocationState,
	allocationOf,
	allocationStateSchema,
	initialAllocation,
} from "../plan/adaptiveNoise.ts";
import { globalParameterCount } from "../plan/plan.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { validatesInputs } from "../robustness/robustnessChoice.ts";
import { bestModelSchema } from "./bestModel.ts";
import { compressionStateSchema, initialCompression } from "./compressionState.ts";
import { narrowStateSchema } from "./narrowState.ts";
import { globalOptimizerOf, type Optimized } from "./optimizers.ts";
import { serverStateSchema } from "./serverState.ts";

type Rest = Omit<z.output<typeof restSchema>, keyof Optimized | "decoder" | "allocation">;

export interface GlobalState extends Optimized, Readonly<Rest> {
	readonly decoder?: DecoderState;
	readonly allocation?: AllocationState;
}

/**
 * Little-endian "ALS1" marks a state of parameters and optimizer only, and "ALS2" one with further fields.
 */
const PLAIN_MAGIC = 0x31534c41;
const EXTENDED_MAGIC = 0x32534c41;
const HEADER_BYTES = 8;

/**
 * Returns the state before the first round.
 * @param seed the random beacon of the job's start
 * @param start the parameters of the starting model, if the job names one
 * @throws AlthingError `job.no_starting_model` if it names one and they are missing
 */
export function initialState(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	jobId: string,
	seed: Uint8Array,
	start?: Float32Array,
): GlobalState {
	const { privacy, training, model } = spec;
	if (model.start !== undefined && start === undefined)
		throw new AlthingError(
			"job.no_starting_model",
			"This run can start only from random parameters. Remove model.start.",
			{ model: model.start },
		);
	const base = start ?? chooseInitialParameters(spec, plan, jobId, seed);
	const { clusters } = plan.whole;
	const parameters = clusters === 1 ? base : new Float32Array(globalParameterCount(plan));
	for (let cluster = 0; clusters > 1 && cluster < clusters; cluster++)
		parameters.set(cluster === 0 ? base : apart(base, plan, [jobId, seed], cluster), cluster * base.length);
	return {
		parameters,
		optimizer: initialOptimizerState(optimizerOf(spec), parameters.length),
		...(training.algorithm === "scaffold" ? { controlVariate: new Float64Array(plan.shared.count) } : {}),
		...("clipping" in privacy && privacy.clipping === "adaptive"
			? { clippingNorm: privacy.clippingNorm }
			: {}),
		...globalOptimizerOf(spec, plan).initial?.(base),
		...initialNormBound(spec),
		...(plan.correlation === undefined ? {} : { decoder: [] }),
		...(plan.correlation?.kind === "tree" && { decodedRounds: 0 }),
		...(plan.allocation === undefined ? {} : { allocation: initialAllocation(plan.allocation) }),
		...(plan.compression === undefined ? {} : { compression: initialCompression(jobId, seed) }),
	};
}

/**
 * Returns the state with the parameters of its network, which a compact state leaves out. Writing them takes
 * milliseconds, so call it only to run, hash or export the network.
 * @throws AlthingError `learning.not_finite`
 */
export function withNetwork(
	{ model, additive }: Pick<TrainingPlan, "model" | "additive">,
	state: GlobalState,
): GlobalState {
	if (additive === undefined || state.parameters.length > 0) return state;
	return { ...state, parameters: networkOf(model, additive.terms, state.additive!) };
}

const REGRESSIONS: readonly string[] = ["linear_regression", "logistic_regression", "softmax_regression"];

/**
 * A regression has no symmetry to break, so it starts at zero. With few columns, random weights are so large that a short
 * training can end with the wrong signs.
 */
function chooseInitialParameters(
	spec: ResolvedJobSpec,
	{ model }: TrainingPlan,
	jobId: string,
	seed: Uint8Array,
): Float32Array {
	if (isAdditive(spec)) return new Float32Array(0);
	if (REGRESSIONS.includes(spec.model.kind)) return new Float32Array(parameterCount(model));
	return initialParameters(model, hashFields("althing/initial-model/1", jobId, seed));
}

/**
 * The initial distance between a clustered job's models, relative to the initial values. It is small, because
 * they first train together.
 */
const APART = 2 ** -7;

function apart(
	base: Float32Array,
	{ model, buffers }: TrainingPlan,
	fields: readonly (string | Uint8Array)[],
	cluster: number,
): Float32Array {
	const other = initialParameters(
		model,
		hashFields("althing/initial-model/1", ...fields, `cluster ${cluster}`),
	);
	// A small variance must not become negative.
	other.fill(0, other.length - (buffers?.count ?? 0));
	return base.map((value, i) => value + APART * other[i]!);
}

/**
 * The layout is little-endian: magic (u32), parameter count (u32), float32 parameters, optimizer state. In
 * the extended form, the optimizer state is preceded by its length (u32) and followed by the other fields in
 * canonical CBOR.
 */
export function encodeGlobalState(state: GlobalState): Uint8Array {
	return joined(partsOf(state));
}

/**
 * Encodes a state over the bytes that it was decoded from, if the length is unchanged. This avoids copying
 * parameters that were updated in place.
 */
export function encodeGlobalStateInto(bytes: Uint8Array, state: GlobalState): Uint8Array {
	const parts = partsOf(state);
	return writtenInto(bytes.length === sizeOf(parts) ? bytes : new Uint8Array(sizeOf(parts)), parts);
}

function partsOf(state: GlobalState): Uint8Array[] {
	const { parameters, optimizer, clippingNorm, decoder, allocation, compression } = state;
	const { controlVariate, clusterLosses, normBound, lastAggregate, reputations, standings } = state;
	const byMode =
		reputations ?? lastAggregate ?? clippingNorm ?? decoder ?? allocation ?? normBound ?? compression;
	const extended =
		(byMode ??
			controlVariate ??
			clusterLosses ??
			state.automatic ??
			state.additive ??
			state.best ??
			state.narrow ??
			state.server) !== undefined;
	const optimizerParts = optimizerStateParts(optimizer);
	const rest = encodeCanonical({
		...(clippingNorm === undefined ? {} : { clippingNorm }),
		...(controlVariate === undefined ? {} : { controlVariate: float64ToBytes(controlVariate) }),
		...(clusterLosses === undefined ? {} : { clusterLosses: [...clusterLosses] }),
		...(decoder === undefined ? {} : { decoder: decoder.map(float64ToBytes) }),
		...(state.decodedRounds !== undefined && { decodedRounds: state.decodedRounds }),
		...(allocation === undefined ? {} : { allocation: { ...allocation, counts: [...allocation.counts] } }),
		...(normBound === undefined ? {} : { normBound }),
		...(lastAggregate === undefined ? {} : { lastAggregate: float64ToBytes(lastAggregate) }),
		...(reputations === undefined ? {} : { reputations: float64ToBytes(reputations) }),
		...(standings === undefined ? {} : { standings: float64ToBytes(standings) }),
		...(compression === undefined ? {} : { compression }),
		...(state.automatic && { automatic: z.encode(automaticStateSchema, state.automatic) as never }),
		...(state.additive && { additive: encodeAdditiveState(state.additive) }),
		...(state.best && { best: z.encode(bestModelSchema, state.best) }),
		...(state.server && { server: z.encode(serverStateSchema, state.server) as never }),
		...(state.narrow && { narrow: state.narrow }),
	});
	const header = Uint32Array.of(extended ? EXTENDED_MAGIC : PLAIN_MAGIC, parameters.length);
	const plain = [words(header), float32AsBytes(parameters)];
	if (!extended) return [...plain, ...optimizerParts];
	return [...plain, words([sizeOf(optimizerParts)]), ...optimizerParts, rest];
}

const restSchema = z.strictObject({
	/** Adaptive clipping: the norm of the next round. */
	clippingNorm: z.number().positive().exactOptional(),
	/** For SCAFFOLD, c: the mean of the participants' control variates over the shared parameters. */
	controlVariate: finiteVector.exactOptional(),
	clusterLosses: z.array(z.number()).max(4).exactOptional(),
	/** With correlated noise, the state for decoding the next round. */
	decoder: z.array(finiteVector).exactOptional(),
	/** With tree noise, the number of rounds that `decoder` accounts for. */
	decodedRounds: z.int().min(0).exactOptional(),
	/** With adaptive noise, the state that determines the next level. */
	allocation: allocationStateSchema.exactOptional(),
	/** The L2 bound on the next round's updates. */
	normBound: z.number().positive().exactOptional(),
	/** The last aggregate, for the robust rules and the reputation that refer to it. */
	lastAggregate: finiteVector.exactOptional(),
	/** With `reputation`, each participant's score, in the job's order. */
	reputations: finiteVector.exactOptional(),
	/** With `reputation`, the long-term deviation of each score, in the same order. */
	standings: finiteVector.exactOptional(),
	/** The seed of each round's compression. */
	compression: compressionStateSchema.exactOptional(),
	automatic: automaticStateSchema.exactOptional(),
	additive: additiveStateSchema.exactOptional(),
	/** With `training.keep.best` or `training.patience`, from the first evaluation of a trained model on. */
	best: bestModelSchema.exactOptional(),
	/** For an app's server code, from the first round on. */
	server: serverStateSchema.exactOptional(),
	/** With a narrow ring without noise, from the first round on. */
	narrow: narrowStateSchema.exactOptional(),
});

/**
 * Decodes a state. Its parameters are a view of `bytes`. A compact state has none (see {@link withNetwork}).
 * @throws AlthingError `training.bad_state` if the bytes are not a state with `parameterCount` parameters
 */
export function decodeGlobalState(bytes: Uint8Array, parameterCount: number): GlobalState {
	const damaged = (): never => {
		throw new AlthingError(
			"training.bad_state",
			`The stored model state is damaged or does not have ${parameterCount} parameters. Fetch it again from a peer.`,
		);
	};
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	if (bytes.length < HEADER_BYTES) return damaged();
	const storedCount = countParameters(bytes);
	const end = HEADER_BYTES + 4 * storedCount;
	if (bytes.length < end + 4) return damaged();
	const parameters = parametersInState(bytes, storedCount);
	switch (view.getUint32(0, true)) {
		case PLAIN_MAGIC:
			if (storedCount !== parameterCount) return damaged();
			return { parameters, optimizer: decodeOptimizerState(bytes.subarray(end)) };
		case EXTENDED_MAGIC: {
			const restAt = end + 4 + view.getUint32(end, true);
			if (restAt >= bytes.length) return damaged();
			const rest = restSchema.safeParse(decodeCanonical(bytes.subarray(restAt), bytes.length));
			if (!rest.success || (rest.data.best ?? { parameters }).parameters.length !== storedCount)
				return damaged();
			const isCompactState = storedCount === 0 && rest.data.additive !== undefined;
			if (storedCount !== parameterCount && !isCompactState) return damaged();
			const { allocation, ...others } = rest.data;
			return {
				parameters,
				optimizer: decodeOptimizerState(bytes.subarray(end + 4, restAt)),
				...others,
				...(allocation && { allocation: allocationOf(allocation) }),
			};
		}
		default:
			return damaged();
	}
}

/** Returns the number of parameters in a state that is known to be valid. */
export function countParameters(bytes: Uint8Array): number {
	return new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES).getUint32(4, true);
}

/** Returns a view of the parameters in a state that is known to be valid, without decoding the rest. */
export function parametersInState(bytes: Uint8Array, parameterCount: number): Float32Array {
	return float32InBytes(bytes.subarray(HEADER_BYTES, HEADER_BYTES + 4 * parameterCount));
}

function words(values: ArrayLike<number>): Uint8Array {
	const bytes = new Uint8Array(4 * values.length);
	const view = new DataView(bytes.buffer);
	for (let i = 0; i < values.length; i++) view.setUint32(4 * i, values[i]!, true);
	return bytes;
}

/** Returns the first round's bound, if the job's bound adapts from round to round. */
function initialNormBound(spec: ResolvedJobSpec): Pick<GlobalState, "normBound"> {
	const isFixed = spec.privacy.mechanism === "distributed_gaussian";
	return validatesInputs(spec) && !isFixed ? { normBound: spec.aggregation.updateNormBound } : {};
}
