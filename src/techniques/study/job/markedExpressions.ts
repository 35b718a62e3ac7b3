/**
 * Lets `where` and `derive` take the expressions of formulas, inside `I()`. They are translated into SQL before the job is
 * signed. The marker keeps the two languages apart, because some texts mean other things in each, as `log(x)` does.
 */

import { AlthingError } from "#crypto/error.ts";
import { effectiveSchema, registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DerivedColumn } from "#src/data/features/derivationKeys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import { reportUnder } from "../contract/addedKeys.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { describeCode } from "../formula/factors.ts";
import { isZeroOrOne, requireCondition } from "../formula/numbers.ts";
import { parseExpression } from "../formula/parse.ts";
import { compileNumber, factorOf, isFactor } from "../formula/variables.ts";
import { SqlWriter } from "../recoding/sqlText.ts";
import { settingOf } from "./analyses.ts";
import type { StudyJob } from "./studyJob.ts";

const MARKED = /^\s*I\(/;

/**
 * Returns the job with every marked expression in SQL.
 * @param own as in `described`
 * @throws AlthingError `job.invalid`, and as `described`
 */
export function translateMarked(job: StudyJob, own: DatasetSchema | undefined): StudyJob {
	const { set, description, where, derive = [] } = job.data;
	const texts = [where, ...derive.map((one) => one.expression), ...job.analyses.flatMap((one) => one.where)];
	if (!texts.some((text) => MARKED.test(text ?? ""))) return job;

	const data = { set, ...(description && { description: registeredSchemaOf(description) }) };
	const registered = described({ data }, own).data.description;
	const translated: DerivedColumn[] = [];
	const findSetting = (): StudySetting => {
		const schema = effectiveSchema(
			registered,
			translated.length > 0 ? { derive: translated } : {},
			"statistics",
		);
		const unlisted = { ...job, levels: undefined, data: { description: schema } };
		const setting = settingOf(unlisted);
		// `levels` may also name columns that are derived later.
		const levels = Object.entries(job.levels ?? {}).filter(([name]) => findColumn(setting, name));
		return settingOf({ ...unlisted, levels: Object.fromEntries(levels) });
	};
	for (const column of derive) {
		const setting = MARKED.test(column.expression) ? findSetting() : undefined;
		translated.push(
			setting ? reportUnderKey(`data.derive.${column.name}`, () => translateColumn(column, setting)) : column,
		);
	}

	const setting = findSetting();
	const translate = (key: string, text: string) =>
		MARKED.test(text) ? reportUnderKey(key, () => translateCondition(text, setting)) : text;
	return {
		...job,
		data: {
			...job.data,
			...(where !== undefined && { where: translate("data.where", where) }),
			...(translated.length > 0 && { derive: translated }),
		},
		analyses: job.analyses.map((spec, index) => {
			if (spec.where === undefined) return spec;
			const conditions = [spec.where].flat().map((text) => translate(`analyses.${index}.where`, text));
			return { ...spec, where: typeof spec.where === "string" ? conditions[0] : conditions };
		}),
	};
}

function reportUnderKey<Result>(key: string, action: () => Result): Result {
	return reportUnder(key, action, { key });
}

function translateCondition(text: string, setting: StudySetting): string {
	const node = parseExpression(text, "expression");
	return new SqlWriter(setting).writeCondition(
		requireCondition(node, compileNumber(node, setting)).expression,
	);
}

/** A number gets the bounds that follow from its columns', unless it states some. */
function translateColumn(column: DerivedColumn, setting: StudySetting): DerivedColumn {
	const node = parseExpression(column.expression, "expression");
	const writer = new SqlWriter(setting);
	if (isFactor(node, setting)) {
		const factor = factorOf(node, setting);
		if (factor.isSite)
			throw new AlthingError("job.invalid", "site() cannot be a derived column. Write it as a term.");
		return { ...column, expression: writer.writeFactor(describeCode(factor), factor.levels) };
	}

	const number = compileNumber(node, setting);
	if (isZeroOrOne(number) && column.bounds === undefined)
		return { ...column, expression: writer.writeCondition(number.expression) };
	const [least, largest] = number.bounds;
	const hasRange = Number.isFinite(largest - least) && least < largest;
	const bounds = column.bounds ?? (hasRange ? ([least, largest] as [number, number]) : undefined);
	return { ...column, expression: writer.writeNumber(number.expression), ...(bounds && { bounds }) };
}
