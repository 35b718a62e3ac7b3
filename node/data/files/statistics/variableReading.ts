/** Decides which text each code of an SPSS, Stata or SAS variable gets, and counts the cells that this changes. */
import { z } from "zod";
import { shortestDecimal } from "#src/data/features/categories.ts";
import { idColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { type CodedValue, takesLabels } from "./labelChoice.ts";
import { NamedCodes, type Naming } from "./namedCodes.ts";
import type { StatisticsTable } from "./statisticsTable.ts";

const count = z.int().gte(0);
/** Each code, with its label and its number of cells. */
const countedValues = z.array(
	z
		.tuple([z.string(), z.string(), count])
		.transform(([code, label, cells]) => ({ value: [code, label] as CodedValue, cells })),
);

/** What table/tally.ts finds in one variable. */
export const surveyedVariableSchema = z.object({
	name: z.string(),
	isDate: z.boolean(),
	isSeconds: z.boolean(),
	lacksLabels: z.boolean(),
	labels: countedValues,
	/** The values that the file declares missing, and a date's labelled ones. One without a label repeats its code. */
	specialValues: countedValues,
	missingCodes: count,
	filled: count,
	unlabelledValues: count,
	merged: count,
});
type SurveyedVariable = z.infer<typeof surveyedVariableSchema>;
export type PrintedVariable = z.input<typeof surveyedVariableSchema>;

export interface VariableReading {
	/** Whether codes are replaced by their labels. */
	readonly isLabelled: boolean;
	/** The exceptions: each code and its text. */
	readonly respelled: [code: string, text: string][];
	/** Numbers of cells. */
	readonly changes: Readonly<Record<keyof StatisticsTable["changes"], number>>;
}

export function planReading(variable: SurveyedVariable, naming: Naming): VariableReading {
	const { name, isDate, labels, specialValues } = variable;
	const named = new NamedCodes(name, isDecoded(name, naming) ? naming : {});
	const gaps = (isDate ? specialValues : labels).filter(({ value }) => named.isMissing(value));
	const answers = labels.filter(({ value }) => !named.isMissing(value));
	const [filled, withLabel] = [variable.filled - sumCells(gaps), sumCells(answers)];
	const isLabelled = takesLabels(
		{ ...variable, labels: answers.map(({ value }) => value), filled, withLabel },
		naming.schema,
	);

	const respelled = new Map<string, string>();
	for (const { value } of labels) {
		const text = named.spell(value, isLabelled);
		if (text !== value[isLabelled ? 1 : 0]) respelled.set(value[0], text);
	}
	const restored = isDate
		? []
		: specialValues.filter(({ value }) => named.spellDeclaredMissing(value) !== "");
	for (const { value } of restored) respelled.set(value[0], named.spellDeclaredMissing(value));
	// Any number is some date, so a code for all columns applies only if it has a label.
	if (isDate)
		for (const code of [...gaps.map(({ value }) => value[0]), ...named.ownMissingCodes.map(shortestDecimal)])
			respelled.set(code, "");

	const asUsual = sumCells(answers.filter(({ value }) => !respelled.has(value[0])));
	const changes = {
		missing: variable.missingCodes - sumCells(restored),
		namedMissing: sumCells(gaps),
		labels: isLabelled ? asUsual : 0,
		withoutLabel: isLabelled ? filled - withLabel : 0,
		merged: isLabelled ? variable.merged : 0,
		codes: isLabelled ? 0 : asUsual,
		withoutCatalog: variable.lacksLabels ? filled : 0,
		dates: isDate ? filled : 0,
		seconds: variable.isSeconds ? filled : 0,
	};
	return { isLabelled, respelled: [...respelled], changes };
}

/** Ids and ignored columns have no missing-value codes, and must keep their cells. */
function isDecoded(name: string, { schema }: Naming): boolean {
	const others = schema === undefined ? [] : [...idColumnsOf(schema), ...(schema.ignore ?? [])];
	return !others.some((other) => caseless(other) === caseless(name));
}

function sumCells(values: SurveyedVariable["labels"]): number {
	return values.reduce((sum, { cells }) => sum + cells, 0);
}
