/** Finds any model that a job has kept, by its name or its hash: the latest, a checkpoint or the best. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { parameterCount } from "../../src/learning/model.ts";
import { initialOptimizerState } from "../../src/learning/optimizer.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { modelOf } from "../../src/techniques/training/plan/plan.ts";
import type { BestModel } from "../../src/techniques/training/release/bestModel.ts";
import { canonicalHash } from "../../src/techniques/training/release/canonicalHash.ts";
import { decodeGlobalState, encodeGlobalState } from "../../src/techniques/training/release/globalState.ts";
import type { Model } from "../store/index.ts";
import { type BestInState, monitoredBy } from "./checkpoints.ts";
import { isFinished, type LoadedModel, type RecordedModels } from "./recordedModels.ts";
import { factsOf, modelId } from "./records.ts";
import type { ShownModel } from "./shownModels.ts";

/** A job's id or its prefix, and the round or `best`. */
const NAME = /^(.+)-(?:r(\d+)|best)$/;
/** A larger model has slower rounds, and its state is not copied into memory. */
const MAX_COPIED_PARAMETERS = 1_000_000;

export interface KeptModel extends LoadedModel {
	/** Whether the job has a later model. The federation signs only the last. */
	readonly isEarlier: boolean;
	readonly isBest: boolean;
}

export class KeptModels {
	readonly #recorded: RecordedModels;

	constructor(recorded: RecordedModels) {
		this.#recorded = recorded;
	}

	/**
	 * @param name as for {@link RecordedModels.find}, or a job followed by `-r` and a round, or by `-best`
	 * @throws AlthingError `model.not_found`, `model.removed`, `model.missing_state`
	 */
	async find(name: string): Promise<KeptModel> {
		const [, job = name, round] = NAME.exec(name) ?? [];
		if (round === undefined || Number(round) > (await this.#findRecordedRound(job)))
			await this.#recorded.recordNewest(job);
		const latest = await this.#recorded.find(job);
		const best = await this.#bestOf(latest);

		const wanted = job === name ? latest.record.round : round === undefined ? best?.round : Number(round);
		const found = wanted === undefined ? undefined : await this.#at(wanted, latest, best);
		if (found !== undefined) return await this.#keepShown(found, latest);

		const shown = round && this.#recorded.shown.find(modelId(latest.record.jobId, Number(round)));
		if (shown) return this.#loadShown(shown, latest);
		throw new AlthingError("model.not_found", notKept(latest, await this.#allOf(latest), round), {
			model: name,
		});
	}

	/** Keeps the id of a model valid that a later round could replace. */
	async #keepShown(found: KeptModel, latest: LoadedModel): Promise<KeptModel> {
		const { record, isEarlier, isBest } = found;
		if (isFinished(latest) || (isEarlier && !isBest)) return found;

		const state = await this.#copyState(found, latest);
		const shown = { record, isBest, state };
		// An earlier best model has no state of its own in the store.
		if (state !== undefined || !isEarlier) this.#recorded.shown.keep(shown);
		return state === undefined ? found : this.#loadShown(shown, latest);
	}

	/** A missing state is reported by the request that needs it. */
	async #copyState({ record, isEarlier }: KeptModel, latest: LoadedModel): Promise<Uint8Array | undefined> {
		if (factsOf(record).parameterCount > MAX_COPIED_PARAMETERS) return undefined;
		const reading = isEarlier ? this.#readBestState(latest) : this.#recorded.state(record.parametersHash);
		return await reading.catch((error: unknown) => {
			if (hasCode(error, "model.missing_state")) return undefined;
			throw error;
		});
	}

	#loadShown({ record, isBest, state }: ShownModel, latest: LoadedModel): KeptModel {
		const loaded = this.#recorded.withRecord(latest, record, state && (async () => new Uint8Array(state)));
		return { ...loaded, isEarlier: record.round < latest.record.round, isBest };
	}

	/** Returns 0 if the job has no record. The lookup that follows reports any error. */
	#findRecordedRound(job: string): Promise<number> {
		return this.#recorded.find(job).then(
			({ record }) => record.round,
			() => 0,
		);
	}

	/** Returns all models of a job by round, ending with the latest. @throws AlthingError as {@link find} */
	async list(jobId: string): Promise<KeptModel[]> {
		return await this.#allOf(await this.#recorded.find(jobId));
	}

	async #allOf(latest: LoadedModel): Promise<KeptModel[]> {
		const best = await this.#bestOf(latest);
		const kept = await this.#recorded.checkpoints.list(latest.record.jobId);

		const byRound = new Map([...kept, ...(best ? [best] : []), latest.record].map((one) => [one.round, one]));
		return [...byRound.values()]
			.sort((one, other) => one.round - other.round)
			.map((record) => this.#load(record, latest, best));
	}

	/** The best model replaces a checkpoint of its round, whose evaluation this node may have missed. */
	async #at(round: number, latest: LoadedModel, best: Model | undefined): Promise<KeptModel | undefined> {
		const record =
			[latest.record, best].find((one) => one?.round === round) ??
			(await this.#recorded.checkpoints.at(latest.record.jobId, round));
		return record && this.#load(record, latest, best);
	}

	#load(record: Model, latest: LoadedModel, best: Model | undefined): KeptModel {
		const marks = { isEarlier: record.round < latest.record.round, isBest: record.round === best?.round };
		if (record === latest.record) return { ...latest, ...marks };
		return {
			...(record === best ? this.#loadBest(latest, best) : this.#recorded.withRecord(latest, record)),
			...marks,
		};
	}

	#bestOf(latest: LoadedModel): Promise<Model | undefined> {
		return this.#recorded.checkpoints.best(latest.spec, latest.record, () => this.#readBest(latest));
	}

	/** Finds a model by the hash on its card. Jobs' latest models come first, since they need no state to be read. */
	async withHash(hash: string): Promise<LoadedModel | KeptModel | undefined> {
		const hasHash = (record: Model) => factsOf(record).canonicalHash === hash;
		const latest = await this.#recorded.list();
		// A removed job's checkpoints are listed until its removal is finished.
		const isKept = (record: Model) => hasHash(record) && latest.some(({ jobId }) => jobId === record.jobId);
		const recorded = latest.find(hasHash) ?? (await this.#recorded.checkpoints.list()).find(isKept);
		if (recorded !== undefined) return await this.#recorded.load(recorded);

		for (const record of latest.filter(ownsLoop)) {
			const all = await this.#allOf(await this.#recorded.load(record)).catch((error: unknown) => {
				if (hasCode(error, "model.missing_state")) return [];
				throw error;
			});
			const found = all.find((one) => hasHash(one.record));
			if (found !== undefined) return found;
		}
		return undefined;
	}

	async #readBest(latest: LoadedModel): Promise<BestInState | undefined> {
		const spec = latest.spec as ResolvedJobSpec;
		const best = await this.#bestIn(latest);
		return best && { ...best, hash: toHex(canonicalHash(spec, modelOf(spec), best.parameters)) };
	}

	#loadBest(latest: LoadedModel, record: Model): LoadedModel {
		return this.#recorded.withRecord(latest, record, () => this.#readBestState(latest));
	}

	async #readBestState(latest: LoadedModel): Promise<Uint8Array> {
		const { parameters } = (await this.#bestIn(latest))!;
		const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, parameters.length);
		return encodeGlobalState({ parameters, optimizer });
	}

	async #bestIn({ record, spec }: LoadedModel): Promise<BestModel | undefined> {
		const state = await this.#recorded.state(record.parametersHash);
		return decodeGlobalState(state, parameterCount(modelOf(spec as ResolvedJobSpec))).best;
	}
}

/** Only such a job can keep a best model. The record tells, without the job being parsed. */
function ownsLoop({ architecture }: Model): boolean {
	return (architecture.loop ?? architecture.flower) !== undefined;
}

/** @param round undefined for the best model */
function notKept(
	{ record, spec }: LoadedModel,
	all: readonly KeptModel[],
	round: string | undefined,
): string {
	const job = `Job ${record.jobId.slice(0, 12)}`;
	if (round === undefined)
		return monitoredBy(spec) === undefined
			? `${job} keeps no best model. Set training.keep.best in the next job.`
			: `${job} has no best model yet, because no trained model has been evaluated.`;

	const rounds = all.map((one) => one.record.round).join(", ");
	const every = "keep" in spec.training ? spec.training.keep?.every : undefined;
	const wasMissed = every !== undefined && Number(round) % every === 0 && Number(round) < record.round;
	const remedy = wasMissed
		? "This node missed that round, so export the model at another participant"
		: "To keep more checkpoints, set training.keep.every in the next job";
	return `${job} has no model of round ${round} on this node, only of ${all.length === 1 ? "round" : "rounds"} ${rounds}. ${remedy}.`;
}
