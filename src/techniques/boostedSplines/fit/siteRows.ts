/** One site's rows: their parts and weights, and whatever the stages derive from them and want to keep. */
import type { FitSetting, SiteRecords } from "./contract.ts";
import { FINAL, FOLDS } from "./lanes.ts";

const TEST = FOLDS;

export class SiteRows {
	readonly setting: FitSetting;
	readonly records: SiteRecords;
	readonly count: number;
	readonly persons: number;
	/**
	 * A person's rows share a weight of 1. The weight of any set of rows is thus at most its number of persons, and the
	 * guards compare it with the smallest cell. Losses are not weighted.
	 */
	readonly weights: Float64Array;
	/** Each row's fold, or {@link TEST}. */
	readonly #parts: Uint8Array;
	readonly #kept = new Map<string, unknown>();

	constructor(setting: FitSetting, records: SiteRecords) {
		const { rows, personStarts, isTest, lots } = records;
		this.setting = setting;
		this.records = records;
		this.count = rows;
		this.persons = personStarts === undefined ? rows : Math.max(0, personStarts.length - 1);
		this.weights = new Float64Array(rows);
		this.#parts = new Uint8Array(rows);
		for (let person = 0; person < this.persons; person++) {
			const start = personStarts?.[person] ?? person;
			const end = personStarts?.[person + 1] ?? person + 1;
			this.weights.fill(1 / (end - start), start, end);
			this.#parts.fill(isTest[start] ? TEST : lots[start]! % FOLDS, start, end);
		}
	}

	/** Returns the value that was kept under a name, and creates it first if there is none. */
	keep<Value>(name: string, create: () => Value): Value {
		return this.#kept.getOrInsertComputed(name, () => create()) as Value;
	}

	forget(): void {
		this.#kept.clear();
	}

	/** Returns the rows outside the test set. */
	listTraining(): Int32Array {
		return this.#select("training rows", (part) => part !== TEST);
	}

	/** Returns the rows that the lane of a fold is fitted to. */
	listFitted(fold: number): Int32Array {
		return this.#select(`fitted rows ${fold}`, (part) => fold === FINAL || (part !== fold && part !== TEST));
	}

	/** Returns the rows that validate the lane of a fold. The final lane has none. */
	listValidation(fold: number): Int32Array {
		return this.#select(`validation rows ${fold}`, (part) => part === fold);
	}

	readCode(row: number, column: number): number {
		return this.records.features[row * this.setting.columns.length + column]!;
	}

	#select(name: string, isChosen: (part: number) => boolean): Int32Array {
		return this.keep(name, () => {
			const rows = new Int32Array(this.count);
			let length = 0;
			for (let row = 0; row < this.count; row++) if (isChosen(this.#parts[row]!)) rows[length++] = row;
			return rows.slice(0, length);
		});
	}
}
