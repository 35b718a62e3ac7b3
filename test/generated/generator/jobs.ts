/**
 * Generates jobs with matching tables. Random keys would nearly always contradict each other, so a job grows one key
 * at a time. After a refusal, the keys that its message names are drawn again, as a user would correct them.
 */
import type * as fc from "fast-check";
import { AlthingError } from "#crypto/error.ts";
import { roundedCount } from "#src/data/roundedCount.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { admit, PEERS } from "./admission.ts";
import { anyDice, type Dice } from "./dice.ts";
import { Draft, jobSchemaOf, type Schema, type Slot } from "./draft.ts";
import { drawTable, nameOf, schemaAt, type Table, unitsAt } from "./tables.ts";
import type { Mapping } from "./vocabulary.ts";

export interface GeneratedJob {
	readonly file: Mapping;
	readonly table: Table;
	readonly members: number;
	/** The paths of the keys that were drawn from their whole range. */
	readonly stretched: readonly string[];
	/** For a study of a stored model. The runner makes the model, and writes the key `predictions`. */
	readonly storedModel?: StoredModelChoice;
}

export interface StoredModelChoice {
	/** Otherwise the model predicts the table's label. */
	readonly isSurvival: boolean;
	/** The number of members that trained it on this table, and so read only their test sets. */
	readonly trainers: number;
	/** The change in its scores from the lowest age to the highest. */
	readonly effect: number;
}

export interface Choices {
	/** By default, from 2 to 9. */
	readonly members?: number;
	/** By default, any. */
	readonly tables?: readonly Table[];
}

const MAX_STARTS = 20;
const MAX_FIRST_REPAIRS = 25;
const MAX_REPAIRS = 6;
/** The share of jobs whose last key stays even if it gets them refused. */
const UNCHECKED_SHARE = 0.1;

/** The jobs do not shrink. */
export function jobsOf(technique: Technique, choices: Choices = {}): fc.Arbitrary<GeneratedJob> {
	const schema = jobSchemaOf(technique);
	return anyDice.map((dice) => {
		for (let start = 1; ; start++) {
			const growing = new GrowingJob(schema, dice, choices);
			if (growing.repair(MAX_FIRST_REPAIRS) || start === MAX_STARTS) return growing.grow();
		}
	});
}

class GrowingJob {
	readonly #dice: Dice;
	readonly #table: Table;
	readonly #members: number;
	readonly #draft: Draft;
	readonly #stretched: string[] = [];
	/** The first draft on which a check threw an untyped error. It becomes the job, so that a runner reports it. */
	#faulty: GeneratedJob | undefined;

	constructor(schema: Schema, dice: Dice, { members, tables }: Choices) {
		this.#dice = dice;
		this.#table = tables ? dice.pick(tables) : drawTable(dice);
		this.#members = members ?? dice.pick([2, 3, 3, 3, 3, 4, 5, 9]);
		this.#draft = new Draft(schema, { dice, table: this.#table, peers: PEERS.slice(0, this.#members) });
	}

	grow(): GeneratedJob {
		const [dice, draft] = [this.#dice, this.#draft];
		const optional = () =>
			draft.slots().filter(({ isRequired, schema }) => !isRequired && !(schema.properties && schema.default));
		for (let left = dice.integer(0, optional().length); left > 0; left--)
			this.#tryKey(dice.pick(optional()), false);

		for (let left = dice.pick([0, 1, 1, 3, 8]); left > 0; left--) {
			const slot = dice.pick(draft.slots().filter(({ schema }) => hasRange(schema)));
			if (this.#tryKey(slot, true)) this.#stretched.push(slot.path);
		}

		if (dice.chance(UNCHECKED_SHARE)) draft.draw(dice.pick(draft.slots()));
		return this.#faulty ?? this.#job();
	}

	/** Returns whether the draft is admitted after at most this many changes to other keys than `kept`. */
	repair(changes: number, kept?: Slot): boolean {
		for (let left = changes; ; left--) {
			const refusal = this.#refusal();
			if (refusal === undefined) return true;
			const named = this.#slotsNamedIn(refusal).filter((slot) => slot !== kept);
			if (left === 0 || named.length === 0) return false;

			const slot = this.#dice.pick(named);
			const isRemovable = !slot.isRequired && slot.key in slot.parent && slot.schema.default === undefined;
			if (isRemovable && this.#dice.chance(0.5)) this.#draft.set(slot, undefined);
			else this.#draft.draw(slot);
		}
	}

	#tryKey(slot: Slot, isStretched: boolean): boolean {
		this.#draft.keep();
		this.#draft.draw(slot, isStretched);
		const isAdmitted = this.repair(MAX_REPAIRS, slot);
		if (!isAdmitted) this.#draft.revert();
		return isAdmitted;
	}

	/** Leaves out whole sections, because drawing them again would favor the variants that are easiest to get right. */
	#slotsNamedIn(refusal: string): Slot[] {
		const words = new Set(refusal.split(/\W+/));
		return this.#draft
			.slots()
			.filter(({ key, path }) => words.has(key) && path !== "data.set")
			.filter(({ key, path, parent }) => path !== key || typeof parent[key] !== "object")
			.filter(({ schema, isRequired }) => !isRequired || schema.const === undefined);
	}

	#refusal(): string | undefined {
		const job = this.#job();
		try {
			admit(job.file, expectedDatasets(job));
		} catch (error) {
			if (error instanceof AlthingError) return error.message;
			this.#faulty ??= job;
		}
		return undefined;
	}

	#job(): GeneratedJob {
		const file = JSON.parse(JSON.stringify(this.#draft.job));
		const table = { ...this.#table, isVertical: file.data.records !== undefined };
		file.data.set = nameOf(table);
		return { file, table, members: this.#members, stretched: this.#stretched };
	}
}

function hasRange({ type, anyOf = [] }: Schema): boolean {
	return type === "integer" || type === "number" || type === "array" || anyOf.some(hasRange);
}

const expected = new Map<string, OwnRecords>();

/** Estimates the public sizes, so that generating a job reads no file. */
export function expectedDatasets({ table, members }: GeneratedJob): OwnRecords[] {
	return Array.from({ length: members }, (_, site) => expectedDataset(table, site));
}

function expectedDataset(table: Table, site: number): OwnRecords {
	const key = `${nameOf(table)}/${site}`;
	const sized = (factor: number) => roundedCount(Math.ceil(factor * unitsAt(table, site)));
	const dataset = expected.get(key) ?? {
		description: datasetSchemaShape.parse(schemaAt(table, site)),
		trainingRows: sized(0.8),
		heldOutRows: sized(0.2),
		publicRows: table.hasPersons ? sized(4) : undefined,
		submitted: site === 0,
		peer: PEERS[site]!,
	};
	expected.set(key, dataset);
	return dataset;
}
