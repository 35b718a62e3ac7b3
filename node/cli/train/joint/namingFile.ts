/** Names this organization's file for a job that asks for one: `althing job file`, and `job approve --file`. */
import { resolve } from "node:path";
import { registeredSchemaOf } from "../../../../src/data/derivation/effectiveSchema.ts";
import { datasetSchemaShape } from "../../../../src/data/schema.ts";
import type { JsonObject } from "../../../api/common.ts";
import type { Session } from "../../common/session.ts";
import { printable } from "../../common/text.ts";
import { statedByFlags } from "../../data/formatOptions.ts";
import { readMappingFile } from "../../data/mappingFile.ts";
import { completeGrounds, givenGrounds } from "../../data/statement/completion.ts";
import type { FileFlags } from "./fileFlags.ts";

/** Reading a large file can take arbitrarily long. */
const READING = { timeoutMs: 86_400_000 };

/** Registers the file, and prints how it differs from the job's schema. Nothing leaves the node. */
export async function nameFile({ client, out }: Session, job: string, file: string, flags: FileFlags) {
	const node = await client();
	const { sheet, stream, review } = flags;
	const statement = givenGrounds(flags);
	const { spec } = await node.call("job.show", { job });
	const schema = datasetSchemaShape.safeParse((spec.data as JsonObject).description).data;
	const stated = await statedByFlags(flags);
	const table = { path: file, sheet, stated, warn: (warning: string) => out.note(`warning: ${warning}`) };
	const mapping =
		flags.mapping && schema && (await readMappingFile(flags.mapping, registeredSchemaOf(schema), table));

	const reading = {
		...stated,
		sheet,
		stream,
		mapping: (mapping || undefined) as JsonObject | undefined,
	};
	const named = await node.call(
		"job.file",
		{ job, path: resolve(file), ...reading, statement, review },
		READING,
	);
	for (const warning of named.warnings) out.alwaysNote(`warning: ${printable(warning)}`);
	const isNew = spec.followedBy !== undefined;
	if (isNew) await completeGrounds(node, out, named.dataset, flags);
	return named;
}
