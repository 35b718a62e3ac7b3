/** What the trials of one dataset keep for the next. It changes their cost, and never their outcome. */
import { unlessRefused } from "#crypto/error.ts";
import type { RegisteredSchema } from "#src/data/schema.ts";
import { digestOf } from "./digest.ts";
import type { Exposure } from "./findings.ts";
import { MAX_VALUES } from "./limits.ts";
import { settingFor, type TriedJob, triedOther } from "./parts.ts";
import type { OtherJob } from "./question.ts";
import { type MemoryLimits, type Reader, Records } from "./records.ts";
import type { Size } from "./sizes.ts";

const LIMITS: MemoryLimits = { cells: 2 ** 22, readingBytes: 2 ** 27, values: MAX_VALUES };
/** So many parts of rejected and expired jobs may stay, beyond as many as are in use. */
const SPARE_PARTS = 1000;

/** What depends on the records. */
export interface Measured {
	readonly records: Records;
	/** By the parts' keys. */
	readonly sizes: Map<string, Size>;
	/** The findings of each reviewed job, by a digest of the accepted jobs up to it. */
	readonly reviews: Map<string, readonly Exposure[]>;
}

export interface ComparedJob {
	readonly key: string;
	readonly other: OtherJob;
	/** Undefined if it no longer fits the schema. */
	readonly tried: TriedJob | undefined;
}

/** It serves one trial at a time. */
export class TrialMemory {
	readonly #limits: MemoryLimits;
	#jobs = new Map<string, ComparedJob>();
	#last:
		| { readonly schema: string; readonly edition: string | undefined; readonly measured: Measured }
		| undefined;

	constructor(limits: Partial<MemoryLimits> = {}) {
		this.#limits = { ...LIMITS, ...limits };
	}

	get hasMeasured(): boolean {
		return this.#last !== undefined;
	}

	forgetMeasured(): void {
		this.#last = undefined;
	}

	/** Reads the other jobs under today's schema, and forgets all others. */
	compile(others: readonly OtherJob[], schema: RegisteredSchema): ComparedJob[] {
		const known = this.#jobs;
		const jobs = others.map((other) => {
			const stated =
				"study" in other
					? digestOf(other.study)
					: digestOf(other.description) + JSON.stringify([other.columns, other.conditions]);
			const review = other.isReviewed && digestOf([other.findingKeys]);
			const key = [digestOf(schema), stated, other.isAccepted, review, other.title].join();
			return known.getOrInsertComputed(key, () => ({ key, other, tried: triedIfFitting(other, schema) }));
		});
		this.#jobs = new Map(jobs.map((job) => [job.key, job]));
		return jobs;
	}

	/**
	 * Returns what earlier trials measured, if they had the same records, and otherwise starts afresh.
	 * @param edition changes whenever the records do. Without one, a pass compares them
	 * @param jobs all that the trial will read
	 */
	async recall(
		schema: RegisteredSchema,
		edition: string | undefined,
		jobs: readonly TriedJob[],
		reader: Reader,
	): Promise<Measured> {
		const last = this.#last;
		const isUsable =
			last?.schema === digestOf(schema) && last.edition === edition && !isCluttered(last.measured, jobs);
		if (isUsable && (edition !== undefined || (await last.measured.records.isUnchanged(reader))))
			return last.measured;

		const records = new Records(settingFor(schema).columns, this.#limits);
		this.#last = {
			schema: digestOf(schema),
			edition,
			measured: { records, sizes: new Map(), reviews: new Map() },
		};
		return this.#last.measured;
	}
}

function triedIfFitting(other: OtherJob, schema: RegisteredSchema): TriedJob | undefined {
	return unlessRefused(() => triedOther(other, schema));
}

/** Whether jobs that are no longer compared take the room of those that are. */
function isCluttered({ records, sizes }: Measured, jobs: readonly TriedJob[]): boolean {
	const used = new Set(jobs.flatMap(({ parts }) => parts.map(({ key }) => key)));
	const unused = sizes.size - used.intersection(sizes).size;
	return unused > (records.isFull ? used.size / 4 : used.size + SPARE_PARTS);
}
