/**
 * The schema that `train.outline` returns and `train.propose` takes. `train.outline` has no epsilon, so it knows only the
 * header and the declarations. Every other column is a placeholder, which `train.propose` measures with noise.
 */
import { AlthingError } from "#crypto/error.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { isIdentifierName } from "#src/data/identifierNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Outline, OutlineRequest, ProposeRequest } from "../../api/jobs/jointTraining.ts";
import { missingCodesBeside } from "../../data/describing/distinctValues.ts";
import { recognizePerson } from "../../data/describing/personChoice.ts";
import { featureOf } from "../../data/measuring/measuredSchema.ts";
import { declarationsOf, listPersonCandidates, noColumn } from "../declarations.ts";
import type { FileRequest } from "../run.ts";
import { isOpen } from "./openSchema.ts";
import { describeOpenSchema } from "./schemaText.ts";

export function isPlaceholder(column: FeatureColumn): boolean {
	return column.kind === "category" && column.values.length === 0;
}

/**
 * @param header the columns whose names may be published, in an order that no record decides
 * @throws AlthingError `train.no_column`, `train.bad_declaration`, `train.no_features`
 */
export function buildOutline(request: OutlineRequest, header: readonly string[]): Outline {
	const label = normalText(request.label);
	const named = request.person && normalText(request.person);
	const person = named ?? recognizePerson(listPersonCandidates(header, { ...request, label }));
	const chosen = request.features?.map(normalText);
	const stranger = [label, ...(person ? [person] : []), ...(chosen ?? [])].find(
		(name) => !header.includes(name),
	);
	if (stranger !== undefined) throw noColumn(stranger, header);
	const declared = declarationsOf({ ...request, label, person }, header);

	const wanted = header.filter(
		(name) =>
			name !== label &&
			name !== person &&
			declared.get(name)?.kind !== "ignored" &&
			chosen?.includes(name) !== false,
	);
	const identifiers = wanted.filter((name) => !declared.has(name) && isIdentifierName(name));
	if (identifiers.length === wanted.length)
		throw new AlthingError(
			"train.no_features",
			"No column is left to learn from, apart from the label and identifiers.",
		);

	const columns = [...wanted.filter((name) => !identifiers.includes(name)), label].map(
		(name): FeatureColumn => {
			const known = declared.get(name);
			if (known === undefined) return { name, kind: "category", values: [], codes: true };
			if (name !== label || known.kind !== "category") return featureOf(name, known)!;
			const missingValues = missingCodesBeside(known.values);
			return {
				name,
				kind: "category",
				values: known.values.toSorted(),
				...(missingValues.length > 0 && { missingValues }),
			};
		},
	);
	const schema: DatasetSchema = {
		name: "open",
		label: { kind: "none" },
		...(person && { person }),
		features: { scale: "symmetric", columns },
	};

	const undecided = "its kind, frequent categories and range, which train.propose measures with noise";
	return {
		schema: { ...(schema as unknown as JsonObject), ...(person === false && { person }) },
		columns: describeOpenSchema(schema, [label]).map(({ name, text }) => ({
			name,
			text: declared.has(name) || name === person ? text : `${name === label ? "label: " : ""}${undecided}`,
		})),
		warnings:
			identifiers.length === 0
				? []
				: [
						`Left out as identifiers: ${shortList(identifiers)}. To use one, declare it with --bounds or --categories.`,
					],
	};
}

/** Returns the request of `train.start` that asks for the same as one of `train.propose`. */
export function toFileRequest(
	request: ProposeRequest,
	outline: DatasetSchema,
	header: readonly string[],
): FileRequest {
	const { schema: _, name, waitFor, label, epsilon, delta, model, hidden, rounds, format, ...rest } = request;
	const { event, rowsPerPerson, sitesPerPerson, ...file } = rest;
	const columns = columnsOf(outline.features);
	const declared = columns.filter((column) => !isOpen(column));
	const quote = (value: string) => `"${value.replaceAll('"', '""')}"`;
	const used = new Set([outline.person, ...columns.map((column) => column.name)]);
	return {
		...{ name, waitFor, label, epsilon, delta, model, hidden, rounds, format, rowsPerPerson, sitesPerPerson },
		event,
		federation: true,
		outline,
		file: {
			...file,
			person: request.schema.person === false ? false : outline.person,
			bounds: declared.flatMap((one) => ("bounds" in one ? `${one.name}=${one.bounds.join(",")}` : [])),
			categories: declared.flatMap((one) =>
				one.kind === "category" && !one.hashed ? `${one.name}=${one.values.map(quote).join(",")}` : [],
			),
			ignore: [...new Set(header)].filter((column) => !used.has(column)),
		},
	};
}

/** Puts back the columns that a caller of `train.propose` has described, in forms that no flag can declare. */
export function keepOutlined(open: DatasetSchema, outline: DatasetSchema | undefined): DatasetSchema {
	const given = outline === undefined ? [] : columnsOf(outline.features).filter((one) => !isPlaceholder(one));
	const columns = columnsOf(open.features).map(
		(column) => given.find(({ name }) => name === column.name) ?? column,
	);
	return { ...open, features: { scale: open.features.scale, columns } };
}
