/** A computation of several parties for people: what is computed and who learns it, and the result once it is there. */
import { withoutWarnings } from "../../../src/jobs/results/answerWarnings.ts";
import { isInterval, roundedAnswer } from "../../../src/jobs/results/digits.ts";
import type { JobDetail } from "../../api/services.ts";
import type { Output } from "../common/output.ts";
import { type Cell, fields, shortPeer, table } from "../common/text.ts";
import { warningBlocks } from "./warningText.ts";

interface MpcSpec {
	readonly program: Readonly<Record<string, unknown>>;
	readonly data: { readonly from?: readonly string[] };
	readonly results: { readonly to?: readonly string[] };
}

/** Nothing for jobs of other techniques. */
export function mpcText({ technique, spec, participants, answer }: JobDetail, out: Output): string[] {
	if (technique === "homomorphic_encryption" && !("program" in spec))
		return answer === undefined ? [] : [resultText(answer, out)];
	if (technique !== "secure_mpc" && technique !== "homomorphic_encryption") return [];
	const { program, data, results } = spec as unknown as MpcSpec;
	const names = new Map(participants.map(({ peer, organization }) => [peer, organization]));
	const who = (peers: readonly string[] | undefined) =>
		peers?.map((peer) => names.get(peer) ?? shortPeer(peer)).join(", ") ?? "all participants";
	const { name, ...keys } = program;
	const about = fields([
		["program", String(name).replaceAll("_", " ")],
		...flat(keys),
		["records of", who(data.from)],
		["results to", who(results.to)],
	]);
	return answer === undefined ? [about] : [about, resultText(answer, out)];
}

/** Warnings first, then single values, then a table for each list of alike entries. */
function resultText(result: Readonly<Record<string, unknown>>, out: Output): string {
	const answer = roundedAnswer(withoutWarnings(result));
	const lists = Object.entries(answer).filter((entry): entry is [string, object[]] => isTable(entry[1]));
	const single = flat(Object.fromEntries(Object.entries(answer).filter(([, value]) => !isTable(value))));
	const tables = lists.map(([name, entries]) => {
		const rows = entries.map((entry) => new Map(flat(entry)));
		const columns = [...new Set(rows.flatMap((row) => [...row.keys()]))];
		return `${name}\n${table(
			columns.map((column) => column.toUpperCase()),
			rows.map((row) => columns.map((column) => row.get(column))),
			"Nothing.",
			out.colors.bold,
		)}`;
	});
	return [...warningBlocks(result, out), ...(single.length === 0 ? [] : [fields(single)]), ...tables].join(
		"\n\n",
	);
}

function isTable(value: unknown): value is object[] {
	return (
		Array.isArray(value) &&
		value.length > 0 &&
		value.every((one) => one !== null && typeof one === "object" && !Array.isArray(one))
	);
}

/** Values by the path that leads to them: `sum value`, `sum standard error`. */
function flat(value: object, path = ""): [string, Cell][] {
	return Object.entries(value).flatMap(([key, inner]): [string, Cell][] => {
		const name = `${path}${key.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)}`;
		if (inner !== null && typeof inner === "object" && !Array.isArray(inner)) return flat(inner, `${name} `);
		return [[name, isInterval(key, inner) ? inner.join(" to ") : cellOf(inner)]];
	});
}

function cellOf(value: unknown): string | undefined {
	if (value === null || value === undefined) return undefined;
	if (!Array.isArray(value)) return String(value);
	return value
		.map((one) => (one !== null && typeof one === "object" ? JSON.stringify(one) : cellOf(one)))
		.join(", ");
}
