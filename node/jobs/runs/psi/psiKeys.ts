/**
 * Local work shared by all PSI protocols: lists this organization's keys on disk, writes the intersection and
 * charges the budget.
 */
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { putInPlace } from "#node/store/durableFiles.ts";
import { CHUNK_KEYS, type InterruptedExchange, type PsiTaskResult } from "#protocols/psi/index.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import type { PsiPlan } from "#src/techniques/psi/countNoise.ts";
import type { ChunkFile } from "#src/techniques/psi/lists/chunkFile.ts";
import { IndexSet } from "#src/techniques/psi/lists/indexSet.ts";
import { hashesFrom, type KeyHashing } from "#src/techniques/psi/lists/keyList.ts";
import { type PsiJob, publishedContext } from "#src/techniques/psi/specification.ts";
import type { PsiWorkerTasks } from "#src/techniques/psi/workerTasks.ts";
import type { QueriedList } from "../../admission/keyQuota.ts";
import type { LocalWork, WorkerTasks } from "../../tasks/localWork.ts";
import type { ChargedJob } from "../../tasks/roundCharges.ts";
import { type ListedHere, PsiFiles } from "./psiFiles.ts";

/** The number of chunks that are blinded concurrently across the worker threads. */
const BLINDED_AT_ONCE = 8;

/** The settings shared by all tasks of a job. */
export interface KeySetting {
	/** This organization's index among the parties. */
	readonly place: number;
	/** Which of the organizations learn the result. */
	readonly told: { readonly self: boolean; readonly other: boolean };
	readonly countsOnly: boolean;
	/** The path of the result file. */
	readonly path: string;
}

/** The settings of two-party PSI. */
export interface PsiSetting extends KeySetting {
	readonly other: PeerId;
	/** Resolves when the other organization's list may be answered: see keyQuota.ts. */
	count(list: QueriedList): Promise<void>;
	/** The maximum length of the other organization's list. */
	readonly maximumKeys: number;
}

/** The state of one running job. */
interface UnderWay {
	readonly files: PsiFiles;
	/** Noise is drawn and charged once, however many exchanges there are. */
	listed?: Promise<ListedHere>;
}

export class PsiKeys {
	readonly #site: LocalWork;
	readonly #atSite: WorkerTasks<PsiWorkerTasks>;
	/** The work in progress for each job. */
	readonly #underWay = new Map<string, UnderWay>();

	constructor(site: LocalWork) {
		this.#site = site;
		this.#atSite = site.tasks<PsiWorkerTasks>();
	}

	filesOf(jobId: string): PsiFiles {
		return this.#of(jobId).files;
	}

	/** Returns the exchange that a crash interrupted, if any. */
	async interrupted(jobId: string): Promise<InterruptedExchange | undefined> {
		const underWay = this.#of(jobId);
		const found = await underWay.files.interrupted();
		if (found !== undefined) underWay.listed = Promise.resolve(found.listed);
		return found?.exchange;
	}

	/** Lists this organization's keys, and draws and charges their noise. */
	async hash(job: ChargedJob, setting: KeySetting): Promise<Extract<PsiTaskResult, { kind: "hashed" }>> {
		const underWay = this.#of(job.jobId);
		const { files } = underWay;
		underWay.listed = files.list(() => this.#list(job, setting, files.keys));
		const { keys, attempt } = await underWay.listed;
		return { kind: "hashed", keys, attempt };
	}

	/** Returns the chunk numbers of this organization's key list. */
	async chunksOf(jobId: string): Promise<readonly number[]> {
		const { keys } = await (this.#of(jobId).listed as Promise<ListedHere>);
		return Array.from({ length: Math.ceil(keys / CHUNK_KEYS) }, (_, chunk) => chunk);
	}

	/** Blinds one chunk of this organization's keys. */
	async blinded(job: ChargedJob, files: PsiFiles, chunk: number, blind: Uint8Array): Promise<Uint8Array> {
		const hashes = await hashesFrom(files.keys, chunk * CHUNK_KEYS, CHUNK_KEYS);
		return this.#atSite(job, "blind", { blind, hashes });
	}

	/** Blinds chunks into a list, skipping those that it already has. */
	async blindInto(
		list: ChunkFile,
		job: ChargedJob,
		files: PsiFiles,
		chunks: readonly number[],
		blind: Uint8Array,
	): Promise<void> {
		const left = chunks.filter((chunk) => !list.chunks.has(chunk)).values();
		const blindLeft = async () => {
			for (const chunk of left) await list.write(chunk, await this.blinded(job, files, chunk, blind));
		};
		await Promise.all(Array.from({ length: BLINDED_AT_ONCE }, blindLeft));
	}

	/**
	 * Produces the local result.
	 * @param common the indices of the matching keys, as {@link IndexSet}
	 */
	async learn(
		job: ChargedJob,
		{ countsOnly, path }: KeySetting,
		common: Uint8Array,
	): Promise<Extract<PsiTaskResult, { kind: "listed" }>> {
		const { files, listed } = this.#of(job.jobId);
		const { added, records, unreadable, ambiguous } = await (listed as Promise<ListedHere>);
		if (countsOnly) {
			const noise = job.plan.planned as PsiPlan;
			const matches = new IndexSet(common).count - added - (noise?.reach ?? 0);
			return { kind: "listed", learned: { matches, unreadable } };
		}
		await mkdir(dirname(path), { recursive: true, mode: 0o700 });
		const request = { directory: files.keys, records, common, path: `${path}.part`, ...hashingOf(job) };
		const learned = await this.#site.overKeys(job, { kind: "write", request });
		await putInPlace(`${path}.part`, path);
		return {
			kind: "listed",
			learned: { ...learned, unreadable, ...(ambiguous === undefined ? {} : { ambiguous }) },
		};
	}

	/**
	 * Finalizes the last answer's charge. Earlier attempts may also have been answered, so none is refunded.
	 */
	settle(jobId: string, attempt: number | undefined): Promise<readonly ChargeView[]> {
		if (attempt === undefined) return Promise.resolve([]);
		const survivors = [this.#site.self];
		return this.#site.charges.finalise(jobId, { round: 0, outcome: "released", attempt, survivors });
	}

	/** Returns the job's final charges. */
	finalCharges(jobId: string): readonly ChargeView[] {
		return this.#site.charges.finalCharges(jobId, 0);
	}

	/** Closes the job's files, which stay on disk for the next run. */
	async close(jobId: string): Promise<void> {
		const underWay = this.#underWay.get(jobId);
		this.#underWay.delete(jobId);
		await underWay?.files.close();
	}

	#of(jobId: string): UnderWay {
		return this.#underWay.getOrInsertComputed(jobId, () => ({
			files: new PsiFiles(this.#site.directoryOf(jobId)),
		}));
	}

	/** Charges for every result, this organization's own too, before anything that depends on its keys leaves the node. */
	async #list(job: ChargedJob, { place, told }: KeySetting, directory: string): Promise<ListedHere> {
		const noise = job.plan.planned as PsiPlan;
		const { results } = job.spec as PsiJob;
		const maximumRecords = this.#site.publicRecords(job);
		const value = results.value?.of === this.#site.self ? results.value : undefined;
		const sum = results.value && { steps: results.value.steps, value };
		const request = { directory, maximumRecords, noise, place, told, sum, ...hashingOf(job) };
		const listed = await this.#site.overKeys(job, { kind: "list", request });
		const attempt = await this.#site.charges.chargeStage(job, 0);
		if (attempt === undefined) return listed;
		return { ...listed, attempt };
	}
}

function hashingOf({ jobId, spec: agreed }: ChargedJob): KeyHashing {
	const spec = agreed as PsiJob;
	const isPublished = spec.data.publishedBy !== undefined;
	const context = isPublished ? publishedContext(spec) : hashFields("althing/psi-context/1", jobId);
	return { context, forms: spec.keys };
}
