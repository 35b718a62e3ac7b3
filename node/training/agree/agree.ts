/** The step "agree" at the proposer: shows what the members will see, and publishes it if the caller consents. */
import { AlthingError } from "#crypto/error.ts";
import { listLabelColumns } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { indexSources, stampSchema } from "#src/data/fieldSources.ts";
import { withMissingCodes } from "#src/data/formats/statedFormats.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { Proposed } from "../../api/jobs/jointTraining.ts";
import { isForAdditive } from "../models.ts";
import type { Prepared, Run } from "../run.ts";
import { listUnapprovedWarnings } from "../train/unapprovedWarning.ts";
import { buildOpenSchema, listEventSecond } from "./openSchema.ts";
import { keepOutlined } from "./outline.ts";
import { describeOpenSchema } from "./schemaText.ts";

/**
 * Spends nothing. After a refusal, the proposer's own dataset stays, so that the next attempt reuses its measurement.
 * @throws AlthingError `train.cancelled`, and this organization's refusals of the proposal
 */
export async function agree(run: Run, { dataset, schema: trained, shares }: Prepared): Promise<Proposed> {
	const { client, node, request, options } = run;
	const detail = await client.call("data.show", { name: dataset });
	const registered = datasetSchemaShape.parse(detail.records);
	const findSources = indexSources(detail.sources!);
	const declared = detail.sources!.flatMap(({ source, field, columns }) =>
		source.kind === "declared" && field === "kind" ? columns : [],
	);

	const opening = {
		declared: new Set(declared),
		opensBounds: !options.exact,
		learnsCodes: isForAdditive(options),
	};
	const open = keepOutlined(buildOpenSchema(registered, trained, opening), request.outline);
	// The exported model is the same at every member, so it can only know the codes that the schema lists.
	const schema = withMissingCodes(listEventSecond(open, trained), request.file);
	// Every field except the name has the same source as the column's kind.
	const sources = stampSchema(schema, ({ column, field }) =>
		findSources({ column, field: field === "name" ? field : "kind" }),
	);
	const names = new Set(columnsOf(schema.features).map(({ name }) => name));
	const ranges = (await node.findReading(dataset))!.ranges.filter(({ column }) => names.has(column));

	const columns = describeOpenSchema(schema, listLabelColumns(trained), ranges);
	// The members' dataset is not registered yet, so the proposer's own stands in for it.
	const unapproved = await listUnapprovedWarnings(node.planJob, { dataset, schema: trained, options });
	const warnings = [...new Set(run.warnings), ...unapproved];
	if (!(await run.show({ kind: "proposal", columns, isExact: options.exact === true, warnings })))
		throw new AlthingError(
			"train.cancelled",
			"Nothing was sent. If you run the same command again, it reuses the measurements.",
		);

	// The members' dataset holds the same records, for the same purpose.
	const stated = await client.call("processing.show", { dataset });
	const file = { ...request.file, ...(Object.keys(stated).length > 0 && { statement: stated }) };
	return node.publish({
		request: { ...request, file },
		schema,
		sources,
		ranges,
		measurements: shares.measurements,
	});
}
