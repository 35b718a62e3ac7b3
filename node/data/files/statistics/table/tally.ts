/** Counts the cells of one variable, from which the node chooses between its labels and its codes. */
import type { Value } from "../readstat/readStat.ts";
import type { PrintedVariable } from "../variableReading.ts";
import { isEmpty, type Variable } from "./variable.ts";

function increase<Key>(counts: Map<Key, number>, key: Key): void {
	counts.set(key, (counts.get(key) ?? 0) + 1);
}

export class Tally {
	readonly #variable: Variable;
	readonly #labelTexts: ReadonlySet<string>;
	/** The values that have a label, or are spelled like one. */
	readonly #cells = new Map<Value, number>();
	/** The values that have a special label, and those like Stata's .a. */
	readonly #special = new Map<Value, number>();
	/** At most as many as there are labels. */
	readonly #unlabelled = new Set<Value>();
	#missing = 0;
	#filled = 0;

	constructor(variable: Variable) {
		this.#variable = variable;
		this.#labelTexts = new Set(variable.labels.values());
	}

	add(value: Value): void {
		if (isEmpty(value)) return;
		const variable = this.#variable;
		const { labels, specialLabels } = variable;
		if (specialLabels.has(value) || variable.isTag(value)) increase(this.#special, value);
		if (variable.isMissingCode(value)) {
			this.#missing++;
			return;
		}

		this.#filled++;
		if (labels.size === 0) return;
		const hasLabel = labels.has(value);
		if (hasLabel || this.#labelTexts.has(variable.writeCode(value))) increase(this.#cells, value);
		if (!hasLabel && this.#unlabelled.size < labels.size) this.#unlabelled.add(value);
	}

	summarize(): PrintedVariable {
		const variable = this.#variable;
		const spellings = Map.groupBy(this.#cells, ([value]) => variable.writeCell(value, true));
		const merged = [...spellings.values()].filter((values) => values.length > 1).flat();
		return {
			name: variable.name,
			isDate: variable.writeDate !== undefined,
			isSeconds: variable.isSeconds,
			lacksLabels: variable.lacksLabels,
			labels: [...variable.labels].map(([value, label]) => [
				variable.writeCode(value),
				label,
				this.#cells.get(value) ?? 0,
			]),
			specialValues: [...this.#special].map(([value, count]) => {
				const code = variable.writeCode(value);
				return [code, variable.specialLabels.get(value) ?? code, count];
			}),
			missingCodes: this.#missing,
			filled: this.#filled,
			unlabelledValues: this.#unlabelled.size,
			merged: merged.reduce((sum, [, count]) => sum + count, 0),
		};
	}
}
