/** `althing data extend`, and the table of a dataset's deliveries. */

import { resolve } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import type { DeliveryView, Extended, Extension } from "../../api/data/deliveries.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { figure, table } from "../common/text.ts";
import { ACCEPT_OPTION, type InputFlags, statedByFlags, withFormatOptions } from "./formatOptions.ts";
import { borrowNodeRights } from "./nodePaths.ts";
import { LONGEST_PASS_MS, withEmbeddingProgress, withPassProgress } from "./passProgress.ts";
import type { MappedTable } from "./redcap.ts";
import { summaryText } from "./summaryText.ts";

type Flags = InputFlags & Omit<Extension, keyof InputFlags | "name" | "path">;

export function registerExtending(data: Command, bind: Bind): void {
	bind<Flags>(
		withFormatOptions(data.command("extend <name> [location]"))
			.description(
				"add a batch of records (a delivery) to a dataset, from the given file or folder or from new files in the dataset's folder",
			)
			.option(
				"--capacity <records>",
				"public upper bound on the number of records or persons added (default: the last declared bound, or the actual size rounded up)",
				parseInteger,
			)
			.option("--disjoint", "declare that no person in the new data appears in earlier deliveries")
			.addOption(
				new Option(
					"--replace <deliveries>",
					"replace earlier deliveries, such as 3 or 1-12, with corrected or merged files that keep the same privacy budget",
				)
					.argParser(parseRange)
					.conflicts("disjoint"),
			)
			.option(
				"--reason <text>",
				"explain why a detected overlap with existing records is a false match; recorded in the audit log",
			)
			.option(
				"--mapping <file>",
				"YAML file that maps your column names, units and codes to the schema (default: the previous mapping)",
			)
			.option("--no-mapping", "apply no mapping, because the files already match the schema")
			.option("--stream", "from now on, stream the dataset instead of loading it into memory")
			.option("--credentials <file>", "YAML file with S3 credentials (mode 0600), for another folder on S3")
			.option(...ACCEPT_OPTION),
		async (session, [name = "", location], options) => {
			const { client, out } = session;
			const { capacity, disjoint, replace, reason, stream, sheet, accept } = options;
			const { writeImageTable } = await import("./imageFolder.ts");
			const path =
				location && !/^[a-z][a-z0-9]*:\/\//.test(location)
					? resolve((await writeImageTable(location, out))?.path ?? location)
					: location;
			const credentials = options.credentials && resolve(options.credentials);
			const stated = await statedByFlags(options);
			const source = { path, credentials, sheet, stream, ...stated };
			const node = await client();
			const mapped = await mappingOf(node, name, options.mapping, {
				path,
				withRights: path === undefined ? borrowNodeRights(session) : undefined,
				sheet,
				stated,
				warn: (warning) => out.note(`warning: ${warning}`),
			});
			const params = { name, ...source, ...mapped, capacity, disjoint, replace, reason, accept };
			const call = node.call("data.extend", params, { timeoutMs: LONGEST_PASS_MS });
			const extended = await withPassProgress(node, out, {}, withEmbeddingProgress(node, out, name, call));
			for (const warning of extended.warnings) out.note(`warning: ${warning}`);
			const isRestated = Object.keys({ ...mapped, ...stated }).length > 0;
			out.result(extended, () => extendedText(name, extended, isRestated));
		},
	);
}

async function mappingOf(
	node: RpcClient,
	name: string,
	flag: InputFlags["mapping"],
	table: Omit<MappedTable, "path"> & { readonly path: string | undefined },
): Promise<Pick<Extension, "mapping">> {
	if (typeof flag !== "string") return flag === false ? { mapping: {} } : {};
	const { mappingParam } = await import("./mappingFile.ts");
	const { records = {}, path, stated: earlier = {} } = await node.call("data.show", { name });
	const { overriding } = await import("#src/data/formats/statedFormats.ts");
	// The dataset's missing-value codes carry over.
	const stated = overriding(earlier, table.stated ?? {});
	// Without the key, the files would inherit the latest delivery's mapping.
	return {
		mapping: {},
		...(await mappingParam({ mapping: flag }, records, { ...table, path: table.path ?? path, stated })),
	};
}

function parseRange(text: string): Extension["replace"] {
	const [, first, last = first] = /^([1-9]\d*)(?:-([1-9]\d*))?$/.exec(text) ?? [];
	if (first === undefined)
		throw new InvalidArgumentError("Expected a number such as 3, or a range such as 1-12.");
	return { first: Number(first), last: Number(last) };
}

const VERBS = { added: "Added", compacted: "Compacted", corrected: "Corrected" };

function extendedText(
	name: string,
	{ change, delivery, newAccount, files, rows, summary }: Extended,
	isRestated: boolean,
): string {
	const left = `epsilon ${figure(delivery.epsilonRemaining)} at delta ${delivery.delta}`;
	const kept =
		change === "added"
			? "shares the budget of records or persons that this or another dataset had before"
			: "keeps its budget";
	return [
		`${isRestated && change === "compacted" ? "Reread" : VERBS[change]} ${deliveriesText(delivery)} of ${name}: ${rows} ${rows === 1 ? "row" : "rows"} in ${files} ${files === 1 ? "file" : "files"}, public capacity ${delivery.capacity}.`,
		newAccount ? `It has a new privacy budget of ${left}.` : `It ${kept}, with ${left} left.`,
		`\n${summaryText(summary)}`,
	].join("\n");
}

export function deliveryTable(deliveries: readonly DeliveryView[]): string {
	return table(
		["DELIVERY", "ADDED", "CAPACITY", "DISJOINT", "ACCOUNTS", "SPENT", "LEFT", "DELTA"],
		deliveries.map(({ first, last, ...one }) => [
			first === last ? `${first}` : `${first}-${last}`,
			one.addedAt.slice(0, "YYYY-MM-DD".length),
			one.capacity,
			first === 1 ? undefined : one.disjoint ? "yes" : "no",
			one.accounts.join(","),
			figure(one.epsilonSpent) ?? "unbounded",
			figure(one.epsilonRemaining),
			one.delta,
		]),
		"No deliveries.",
	);
}
