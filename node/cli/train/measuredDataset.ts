/**
 * Registers a file that has no schema: validates it, charges the budget, then estimates the schema with
 * differential privacy. Only the final schema reaches the node's store.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { ColumnFormat } from "../../../src/data/features/columnFormat.ts";
import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import { isIdentifierName } from "../../data/describing/identifiers.ts";
import {
	type FileTallies,
	type UndescribedFile,
	withUndescribedFile,
} from "../../data/measuring/fileTallies.ts";
import { type Findings, measureColumns, rehearseColumns } from "../../data/measuring/findings.ts";
import { MAX_CATEGORIES, schemaOf } from "../../data/measuring/measuredSchema.ts";
import { type Declaration, type MeasuringPlan, planMeasuring } from "../../data/measuring/measuringPlan.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { addDataset } from "../data/addDataset.ts";
import { cardText } from "./cardText.ts";
import { countQuery } from "./countQuery.ts";
import { allowanceOf } from "./ledgerFit.ts";
import { badDeclaration, declarationsOf, noColumn } from "./options.ts";
import { charging, check, isBySize, type Prepared, READING, type Run } from "./run.ts";
import { askDeclarations, openColumns, tooFewRecords, undeclaredColumns } from "./smallTable.ts";
import { publicSize, sharesOf, trainingJob } from "./trainingJob.ts";

/**
 * With counts this many standard deviations too high, the estimated schema yields about the largest possible
 * model.
 */
const LUCKY_SIGMAS = 3;
const CATEGORY_LIMITS = [MAX_CATEGORIES, 100, 10, 1];

/** @throws AlthingError `train.no_column`, `train.bad_declaration`, `train.too_few_records`, `data.*`, and the node's refusals */
export async function addMeasured(run: Run, name: string): Promise<Prepared> {
	const { client, out, path, options } = run;
	const { label, decimal, sheet } = options;
	const { plan, tallies } = await withUndescribedFile({ path, sheet }, options, (file) =>
		planned(run, name, file),
	);
	const file = {
		path,
		header: [...plan.header],
		label,
		...(sheet === undefined ? {} : { sheet }),
		...(decimal === undefined ? {} : { decimal }),
	};
	const { publicTrainingRows, filter, warnings } = await client.call(
		"train.open",
		{ dataset: name, file },
		READING,
	);
	run.warnings.push(...warnings, ...tallies.warnings);

	const isMeasured = plan.columns.length > 0;
	const shares = sharesOf(options, isMeasured);
	const measurement = { noiseMultiplier: plan.noiseMultiplier, selectionDelta: plan.selectionDelta };
	const allowance = allowanceOf(options.epsilon, filter, {
		sizeEpsilon: shares.sizeEpsilon,
		measured: isMeasured ? plan.noiseMultiplier : undefined,
	});
	const fitted = async (findings: Findings, before: Pick<ParamsOf<"train.check">, "measurement">) => {
		let refusal: unknown;
		for (const limit of CATEGORY_LIMITS) {
			const schema = schemaOf(name, plan, findings, limit);
			if (schema === undefined)
				throw await tooFewRecords(name, plan, tallies, {
					open: undeclaredColumns(plan, tallies),
					output: options.output,
				});
			countQuery(schema, shares.sizeEpsilon);
			const spec = trainingJob(name, schema, options, {
				privacy: shares.training,
				about: cardText(name, schema, options, shares),
				size: publicSize(publicTrainingRows),
				allowance,
			});
			for (const stream of [false, true]) {
				try {
					await check(run, { dataset: name, spec, stream, queryEpsilon: shares.sizeEpsilon, ...before });
					return { schema, stream, limit };
				} catch (error) {
					if (!isBySize(error)) throw error;
					if (!stream) refusal = error;
				}
			}
		}
		throw refusal;
	};

	let findings: Findings = new Map();
	if (isMeasured) {
		await fitted(anonymous(rehearseColumns(plan, tallies, LUCKY_SIGMAS)), { measurement });
		const { epsilon } = shares.schema;
		await charging(run, "description", epsilon, () =>
			client.call("train.charge", { dataset: name, measurement }),
		);
		out.note(
			`Measuring ${plan.columns.length} of the columns, for epsilon ${Number(epsilon.toPrecision(3))} ...`,
		);
		findings = measureColumns(plan, tallies);
	}
	const { schema, stream, limit } = await fitted(findings, {});
	const description = schema as unknown as JsonObject;
	await addDataset(client, {
		name,
		path,
		description,
		stream,
		accept: true,
		...(sheet === undefined ? {} : { sheet }),
		...(decimal === undefined ? {} : { decimal }),
		formats: formatsFor(schema, tallies),
	});
	run.warnings.push(...omissions(plan, tallies, schema));
	if (
		[...findings].some(
			([column, found]) => column !== label && found.kind === "category" && found.values.length > limit,
		)
	)
		run.warnings.push(`Only the ${limit} most frequent categories of each column get their own model input.`);
	return { dataset: name, schema, publicTrainingRows, allowance };
}

/** Returns the formats used to measure the schema's columns, so that registration reads them the same way. */
function formatsFor(
	{ label, features }: DatasetSchema,
	{ formats }: FileTallies,
): Record<string, ColumnFormat> {
	const kinds = new Map<string, string>(columnsOf(features).map(({ name, kind }) => [name, kind]));
	if (label.kind !== "none") kinds.set(label.column, label.kind);
	return Object.fromEntries(
		formats.flatMap(({ column, decimal, dateFormat, missingValues }) => {
			const kind = kinds.get(column);
			const format = {
				missingValues,
				...(kind === "number" && { decimal }),
				...(kind === "date" && { dateFormat }),
			};
			return kind === undefined ? [] : [[column, format]];
		}),
	);
}

/** Returns findings of the same shape that contain no value or bound from the records. */
function anonymous(findings: Findings): Findings {
	return new Map(
		[...findings].map(([column, found]): [string, Declaration] => {
			if (found.kind === "category")
				return [
					column,
					{
						...found,
						values: found.values.map((value, i) => String(i).padEnd(Buffer.byteLength(value), "x")),
					},
				];
			return [column, found.kind === "ignored" ? found : { kind: "number", bounds: [0, 1] }];
		}),
	);
}

/** Returns the measuring plan, asking the operator if the file is too small. Charges nothing. */
async function planned(
	{ options, out }: Run,
	name: string,
	file: UndescribedFile,
): Promise<{ readonly plan: MeasuringPlan; readonly tallies: FileTallies }> {
	const { header, publicRows } = file;
	const { label, output } = options;
	if (!header.includes(label)) throw noColumn(label, header);
	const declared = declarationsOf(options, header);
	requireFeatures(header, label, declared);
	for (;;) {
		const plan = planMeasuring({
			header,
			label,
			declared: new Map(declared),
			publicRows,
			...sharesOf(options, true).schema,
		});
		const tallies = await file.tally(plan);
		requireUsable(plan, tallies);
		const open = openColumns(plan, tallies);
		if (open.length === 0) {
			if (schemaOf(name, plan, rehearseColumns(plan, tallies, LUCKY_SIGMAS)) === undefined)
				throw noFeatures();
			return { plan, tallies };
		}
		const isTerminal = process.stdin.isTTY === true && process.stderr.isTTY === true && !out.json;
		if (!isTerminal) throw await tooFewRecords(name, plan, tallies, { open, output });
		for (const [column, declaration] of await askDeclarations(label, open)) declared.set(column, declaration);
	}
}

/** @throws AlthingError `data.duplicate_column`, `train.no_features` */
function requireFeatures(
	header: readonly string[],
	label: string,
	declared: ReadonlyMap<string, Declaration>,
): void {
	const used = header.filter(
		(name) =>
			name === label ||
			(declared.has(name) ? declared.get(name)?.kind !== "ignored" : !isIdentifierName(name)),
	);
	const twice = used.find((name, place) => used.indexOf(name) !== place);
	if (twice !== undefined)
		throw new AlthingError("data.duplicate_column", `The header names column "${twice}" twice. Rename one.`, {
			column: twice,
		});
	if (used.length < 2) throw noFeatures();
}

function noFeatures(): AlthingError {
	return new AlthingError(
		"train.no_features",
		"No column is left to learn from, apart from the label, identifiers and row numbers.",
	);
}

/**
 * Rejects, before the charge, a file that would later fail registration.
 * @throws AlthingError `train.bad_declaration`, `data.*`
 */
function requireUsable(plan: MeasuringPlan, tallies: FileTallies): void {
	const { label } = plan;
	const { rows, readable, columns } = tallies;
	for (const [column, count] of readable) {
		if (count === 0) throw badDeclaration(column, "no cell of the column holds such a value");
		if (column === label && count < rows)
			throw badDeclaration(
				column,
				`${rows - count} of ${rows} labels are missing or do not fit it. Complete it, or remove these records`,
			);
	}
	const kinds = columns.get(label)?.kinds;
	if (kinds === undefined) return;
	if (kinds.missing > 0)
		throw new AlthingError(
			"data.missing_label",
			`Label "${label}" is missing in ${kinds.missing} of ${rows} records. Label or remove them. If a word such as NA is a class, list all classes with --categories.`,
			{ column: label },
		);
	if (kinds.number < rows && rehearseColumns(plan, tallies, -LUCKY_SIGMAS).get(label)?.kind === "number")
		throw new AlthingError(
			"data.not_numeric",
			`Label "${label}" is not a number in ${rows - kinds.number} of ${rows} records. Correct or remove them, or list all classes with --categories.`,
			{ column: label },
		);
}

/**
 * Returns warnings about everything that the schema omits. They contain exact counts, so only the operator
 * may see them.
 */
function omissions(
	plan: MeasuringPlan,
	tallies: FileTallies,
	{ label, features, ignore = [] }: DatasetSchema,
): string[] {
	const left = ignore.filter((name) => !plan.declared.has(name));
	const warnings =
		left.length === 0
			? []
			: [
					`Left out as identifiers, or for too few records with the same value: ${left.join(", ")}. To use one, declare it with --bounds or --categories.`,
				];
	for (const { name, kind } of columnsOf(features)) {
		const kinds = tallies.columns.get(name)?.kinds;
		if (kinds === undefined || (kind !== "number" && kind !== "date")) continue;
		const unreadable = tallies.rows - kinds.missing - kinds[kind];
		if (unreadable > 0)
			warnings.push(`Column "${name}": ${unreadable} cells hold no ${kind} and count as missing.`);
	}
	const tally = tallies.columns.get(plan.label);
	if (tally === undefined || label.kind !== "class") return warnings;
	const unselected = tallies.rows - tally.countOf(label.classes);
	if (unselected > 0)
		warnings.push(
			`${unselected} records have a class that is too rare to be named, and count as "${label.otherwise}". To keep such classes, list all of them with --categories.`,
		);
	return warnings;
}
