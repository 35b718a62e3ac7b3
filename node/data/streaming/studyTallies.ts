/** The map step of a study's pass. */
import type { RecordSource } from "#src/data/columns.ts";
import { cohortSource } from "#src/data/derivation/cohortSource.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import { isEffective } from "#src/data/schema.ts";
import { withModelColumns } from "#src/techniques/study/contract/predictions.ts";
import { tallySources } from "#src/techniques/study/passes/studyPass.ts";
import { openLocation } from "../sources/openLocation.ts";
import { groupingOf } from "./cohortSet.ts";
import { RowsDigest } from "./rowsDigest.ts";
import type { MapTask, RegisteredStream, StreamResult } from "./streamTasks.ts";
import { partsOf } from "./studyPasses.ts";

/** @throws AlthingError `data.*`, `study.*`, `evaluation.bad_model` */
export async function tallyStudy(
	{ set, question, digestsRows }: Extract<MapTask, { kind: "study" }>,
	signal: AbortSignal,
): Promise<StreamResult> {
	const { model } = question;
	const schema = withClusterColumns(withModelColumns(set.description, model?.predictions));
	const digest = digestsRows && new RowsDigest();

	/** @param open yields the rows of the registered dataset */
	async function tally(
		open: (location: RegisteredStream["location"], signal: AbortSignal) => Promise<RecordSource>,
	): Promise<StreamResult> {
		const sources = partsOf(set, question).map((location) => async () => {
			if (digest) return digest.watch(schema, () => open(location, signal));
			const source = await open(location, signal);
			return isEffective(schema) ? cohortSource(source, schema) : source;
		});
		const tallies = await tallySources(question, sources, { ...groupingOf(set), signal });
		return { kind: "studyTallies", tallies, ...(digest && { rowsDigest: digest.hex }) };
	}

	if (model !== undefined) return (await import("./modelColumns.ts")).readWithModel(set, model, tally);
	return tally((location) =>
		openLocation(location, registeredSchemaOf(schema), set.settings, { raw: false, signal }),
	);
}
