/** The schemas that other members publish, for `althing data show` and `althing data add --schema-from`. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import { explainSharedUnit, type PersonChoice, withPerson } from "../../data/describing/personChoice.ts";
import { peerNamed } from "../../federation/roster.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { requireNamedColumns } from "../../training/match/existingSchema.ts";
import type { Output } from "../common/output.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { Awaited, waitFor } from "../common/waiting.ts";
import { admission } from "../federation/members.ts";
import { columnsText } from "./columnsText.ts";

type Mapped = { readonly mapping?: JsonObject };

/** The errors of a file that does not fit its schema. */
const MISFIT_CODES = [
	"data.ambiguous_dates",
	"data.ambiguous_numbers",
	"data.bad_format",
	"data.bad_mapping",
	"data.missing_key_column",
	"data.missing_label_column",
	"data.missing_person_column",
	"data.no_header",
	"data.not_numeric",
	"data.unknown_label",
	"data.unlikely_values",
	"data.wrong_columns",
	"data.wrong_feature_count",
];

/**
 * Returns the schema that a member publishes for a dataset.
 * @param member a name, peer id or short id
 * @throws AlthingError `federation.member_not_found`, `federation.ambiguous_member`, `data.not_found`,
 *   `data.bad_description`, `cli.wait_timeout`
 */
export async function publishedSchema(
	{ client, out }: Session,
	dataset: string,
	member: string,
	timeoutSeconds: number | undefined,
	person?: PersonChoice,
): Promise<string | JsonObject> {
	if (person)
		throw new AlthingError(
			"usage.invalid",
			"--person cannot be combined with --schema-from, because the schema must be the same at every member.",
		);
	const node = await client();
	const schema = await waitFor(out, timeoutSeconds, async () => {
		const view = await admission(node);
		if (view instanceof Awaited) return view;
		const peer = peerNamed(view.members, member);
		if (peer === undefined)
			throw new AlthingError(
				"federation.member_not_found",
				`No member is named ${member}. The members are ${view.members.map(({ organization }) => organization).join(", ")}.`,
			);

		const { members, datasets } = await node.call("data.offers", {});
		const isHolder = (holder: { peer: string }) => holder.peer === peer;
		const offered = datasets.filter(({ holders }) => holders.some(isHolder)).map(({ name }) => name);
		if (offered.includes(dataset)) {
			const [found] = (await node.call("data.offers", { name: dataset })).datasets;
			const schema = found?.holders.find(isHolder)?.schema;
			if (schema !== undefined) return schema;
		}
		const others =
			offered.length === 0
				? ""
				: ` (it publishes ${offered.join(", ")}, and your dataset needs the same name)`;
		const what = members.find(isHolder)?.known
			? `${member} to publish ${dataset}${others}`
			: `${member} to send its list of schemas`;
		return new Awaited(
			what,
			new AlthingError(
				"data.not_found",
				`This node is waiting for ${what}. To make the command wait too, pass --wait SECONDS.`,
			),
		);
	});

	requireNamedColumns(registeredSchemaShape.parse(schema), `The schema of ${member}`);
	return withPerson(schema, person);
}

/** Prints the schema of a dataset that only other members have. @throws AlthingError `data.not_found`, `job.schemas_differ` */
export async function showPublishedSchema(node: RpcClient, name: string, out: Output): Promise<void> {
	const found = await node.call("data.schema", { name });
	if (found.source === "built_in")
		throw new AlthingError(
			"data.not_found",
			`There is no dataset named ${name}. List datasets with \`althing data ls --federation\`.`,
			{ name },
		);
	out.result(found, () => [printable(found.note ?? ""), columnsText(found)].join("\n\n"));
}

/** As {@link addWithoutOthers}, with advice that fits another member's schema. */
export function addToPublished<Added>(
	add: (mapped: Mapped) => Promise<Added>,
	mapped: Mapped,
	out: Output,
): Promise<Added> {
	return addWithoutOthers(add, mapped, out).catch((error) => Promise.reject(explained(error)));
}

/**
 * Registers a file, and leaves out the columns that the schema lacks.
 * @param add registers it with a mapping
 * @throws AlthingError `data.wrong_columns` if the file lacks a column, or as `add`
 */
export async function addWithoutOthers<Added>(
	add: (mapped: Mapped) => Promise<Added>,
	{ mapping }: Mapped,
	out: Output,
): Promise<Added> {
	try {
		return await add(mapping === undefined ? {} : { mapping });
	} catch (error) {
		if (hasCode(error, "data.wrong_columns")) {
			const { missing, extra } = (error as AlthingError).facts as { missing?: string[]; extra?: string[] };
			if (missing?.length === 0 && extra !== undefined) {
				const ignore = [...(Array.isArray(mapping?.ignore) ? mapping.ignore : []), ...extra];
				out.note(printable(`The schema lacks these columns, so no job can use them: ${extra.join(", ")}.`));
				return add({ mapping: { ...mapping, ignore } });
			}
		}
		throw error;
	}
}

/** The usual advice is to edit the schema, which this organization cannot do alone. */
function explained(error: unknown): unknown {
	if (!(error instanceof AlthingError) || !MISFIT_CODES.includes(error.code)) return explainSharedUnit(error);
	const advice =
		"The schema is another member's, and must be the same at every organization. If your file has other names, units or codes, pass --mapping FILE with lines such as `age: Alter`. Otherwise, ask that member to publish another schema.";
	return new AlthingError(error.code, `${error.message}\n${advice}`, error.facts, { cause: error });
}
