/** `althing psi`: builds a private set intersection job from flags, submits it and prints the result. */

import { type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { ambiguity, distinctName, membersNamed, withLink } from "#src/audit/memberNames.ts";
import type { JsonObject } from "../../api/common.ts";
import { parseInteger, parsePositive } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { ACCEPT_KEYS, keyReportText, reviewKeys } from "../data/keyReport.ts";
import { registeredSchema } from "../data/registeredSchema.ts";
import { jobResultText } from "../jobs/resultText.ts";

const NOTES = `
Each organization must first register its records under the same dataset name, with a key column.
For multi-field keys or multi-pass matching, use a job file: althing job submit configs/jobs/psi.yaml`;

const PROTOCOLS = ["x25519", "ristretto255", "multi_party", "shares_of_zero"] as const;

interface PsiOptions {
	readonly data: string;
	readonly with?: readonly string[];
	readonly where?: string;
	readonly theirWhere?: string;
	readonly atLeast?: number;
	readonly tell: "both" | "us" | "them";
	readonly protocol?: (typeof PROTOCOLS)[number];
	readonly published?: boolean;
	readonly count?: boolean;
	readonly sum?: string;
	readonly largest?: number;
	readonly theirs?: boolean;
	readonly epsilon?: number;
	readonly delta: number;
	readonly maximumRecords?: number;
	readonly maximumKeysQueried?: number;
	readonly ignoreLeadingZeros?: boolean;
	readonly ignoreSeparators?: boolean;
	readonly check?: boolean;
	readonly acceptKeys?: boolean;
	readonly timeout?: number;
}

export function registerPsi(program: Command, bind: Bind): void {
	bind<PsiOptions>(
		program
			.command("psi")
			.description("find the records shared with other organizations by private set intersection (PSI)")
			.requiredOption("--data <set>", "dataset name, which must be the same at every organization")
			.option(
				"--with <organization...>",
				"names or peer IDs of the other parties; required if the federation has more than two members",
			)
			.option("--where <condition>", "compare only the local rows that meet this SQL condition")
			.option(
				"--their-where <condition>",
				"compare only the other parties' rows that meet this SQL condition",
			)
			.option(
				"--at-least <count>",
				"with three or more parties, each party learns which of its records are held by at least this many, itself included, and can work out who holds them",
				parseInteger,
			)
			.addOption(
				new Option("--tell <who>", "which parties learn the intersection")
					.choices(["both", "us", "them"])
					.default("both"),
			)
			.addOption(
				new Option(
					"--protocol <name>",
					"PSI protocol; by default, chosen from the number of parties and the charter (shares_of_zero is an alias of multi_party)",
				).choices(PROTOCOLS),
			)
			.option(
				"--published",
				"match against the other party's large, static set, which is encoded and sent once and reused by later jobs",
			)
			.option("--count", "reveal only the size of the intersection")
			.option("--sum <column>", "reveal only this column's sum over the intersection")
			.option(
				"--largest <value>",
				"with --sum, the public upper bound to which values are clamped",
				parsePositive,
			)
			.option("--theirs", "take the --sum column from the other organization's data")
			.option(
				"--epsilon <epsilon>",
				"with --count or --sum, add noise for differential privacy at this epsilon",
				parsePositive,
			)
			.option("--delta <delta>", "with --epsilon, the delta of the privacy guarantee", parsePositive, 1e-6)
			.option(
				"--maximum-records <count>",
				"public upper bound on records per organization (default: 1000000)",
				parseInteger,
			)
			.option(
				"--maximum-keys-queried <count>",
				"maximum number of identifiers, including padding, that a party receiving the result may look up; shown to approvers",
				parseInteger,
			)
			.option("--ignore-leading-zeros", "treat the keys 00123 and 123 as equal")
			.option("--ignore-separators", "treat the keys 12-345, 123-45 and 12345 as equal")
			.option("--check", "show how local record identifiers are parsed, without submitting a job")
			.option(...ACCEPT_KEYS)
			.option("--timeout <seconds>", "how long to wait for the job (exit code 7 on timeout)", parsePositive)
			.addHelpText("after", NOTES),
		(session, _, options) => intersect(session, options),
	);
}

async function intersect(session: Session, options: PsiOptions): Promise<Outcome> {
	const { out } = session;
	const client = await session.client();
	const hasPerson =
		options.epsilon !== undefined && (await registeredSchema(client, options.data))?.person !== undefined;
	const spec = psiSpecOf(options, await client.call("federation.show", {}), hasPerson);
	if (options.check === true) return checkKeys(session, spec);
	await reviewKeys(session, { spec }, options.acceptKeys);
	const { id } = await client.call("job.submit", { spec });
	out.note(`Proposed as job ${id}.`);
	const { watchJob } = await import("../jobs/watch.ts");
	const code = await watchJob({ ...session, out: { ...out, line: () => undefined } }, id, options.timeout);
	if (code === exitCodes.interrupted) return code;
	const detail = await client.call("job.show", { job: id });
	const { state, reason, answer } = detail;
	if (state !== "completed")
		throw new AlthingError(
			state === "rejected" ? "policy.job_refused" : "psi.not_compared",
			`Job ${id} ended as ${state}${reason === undefined ? "" : `: ${reason}`}.`,
			{ job: id, state },
		);
	out.result({ job: id, ...(answer === undefined ? {} : { answer }) }, () =>
		answer === undefined
			? "Done. Only the other organization learns the result."
			: jobResultText(detail, out),
	);
	return exitCodes.ok;
}

async function checkKeys({ client, out }: Session, spec: JsonObject): Promise<Outcome> {
	const answer = await (await client()).call("job.keys", { spec });
	out.result(answer, ({ keys }) =>
		keys === undefined
			? "No report. Either this node has no such dataset with a key column, or your role is not admin."
			: keyReportText(keys),
	);
	return answer.keys?.isUsable === true ? exitCodes.ok : exitCodes.refused;
}

function keysOf({ ignoreLeadingZeros, ignoreSeparators }: Partial<PsiOptions>): JsonObject {
	const rules = {
		...(ignoreLeadingZeros === true ? { ignoreLeadingZeros } : {}),
		...(ignoreSeparators === true ? { ignore: ["case", "accents", "spaces", "punctuation"] } : {}),
	};
	return Object.keys(rules).length === 0 ? {} : { keys: { fields: [{ kind: "text", ...rules }] } };
}

/** @param compared peer ids, with this organization's first */
function cohortsOf({ where, theirWhere }: PsiOptions, compared: readonly string[]): JsonObject {
	const at = compared.flatMap((peer, place) => {
		const condition = place === 0 ? where : theirWhere;
		return condition === undefined ? [] : [[peer, { where: condition }] as const];
	});
	return at.length === 0 ? {} : { at: Object.fromEntries(at) };
}

interface Member {
	readonly peer: string;
	readonly organization: string;
	readonly self: boolean;
	readonly connected?: boolean;
}

/**
 * Returns the job specification that the options describe.
 * @param hasPerson whether the dataset's schema names a person, who is then the unit of privacy
 * @throws AlthingError `usage.invalid` if they conflict or do not name other members
 */
export function psiSpecOf(
	options: PsiOptions,
	{ members, corruption }: { readonly members: readonly Member[]; readonly corruption: number },
	hasPerson = false,
): JsonObject {
	const { data, with: named, tell, count, sum, largest, theirs, epsilon, delta, maximumRecords } = options;
	const { maximumKeysQueried } = options;
	const own = members.find(({ self }) => self);
	const others = members.filter(({ self }) => !self);
	const found = (named ?? [undefined]).map((name) => {
		const meant = name === undefined ? others : membersNamed(others, name);
		if (name !== undefined && meant.length > 1)
			throw new AlthingError("usage.invalid", ambiguity(name, meant.map(withLink)), { option: "--with" });
		return meant.length === 1 ? meant[0]?.peer : undefined;
	});
	const compared = [own?.peer, ...found].filter((peer) => peer !== undefined);
	if (own === undefined || new Set(compared).size <= found.length) {
		const names = others.map(({ peer }) => distinctName(others, peer));
		throw new AlthingError(
			"usage.invalid",
			`Name one or more other organizations with --with: ${names.join(", ")}.`,
			{ option: "--with" },
		);
	}
	const kind = count === true ? "count" : sum !== undefined ? "sum" : "records";
	const problem = problemOf(options);
	if (problem !== undefined)
		throw new AlthingError("usage.invalid", problem.message, { option: problem.option });
	const { atLeast } = options;
	if (atLeast !== undefined && (atLeast < 2 || atLeast > compared.length || compared.length < 3))
		throw new AlthingError(
			"usage.invalid",
			`--at-least requires two or more organizations in --with, and must be from 2 to ${Math.max(3, compared.length)}, counting this one.`,
			{ option: "--at-least" },
		);
	const isPublished = options.published === true;
	const to = { both: compared, us: [own.peer], them: compared.slice(1) }[isPublished ? "us" : tell];
	// If the charter assumes corrupt members, use the protocol with proofs of correct behavior.
	const ofTwo = corruption > 0 && kind === "records" ? "ristretto255" : "x25519";
	const usual = isPublished ? "published_set" : compared.length > 2 ? "shares_of_zero" : ofTwo;
	// Signed jobs name multi-party PSI by its alias.
	const chosen = options.protocol === "multi_party" ? "shares_of_zero" : options.protocol;
	return {
		name: "common-records",
		technique: "psi",
		protocol: chosen ?? usual,
		data: {
			set: data,
			from: compared,
			...(isPublished ? { publishedBy: compared[1] } : {}),
			...(maximumRecords === undefined ? {} : { maximumRecords }),
			...(maximumKeysQueried === undefined ? {} : { maximumKeysQueried }),
			...cohortsOf(options, compared),
		},
		...keysOf(options),
		results: {
			kind,
			to,
			...(atLeast === undefined ? {} : { atLeast }),
			...(sum === undefined
				? {}
				: { value: { of: theirs === true ? compared[1] : own.peer, column: sum, largest } }),
		},
		privacy:
			epsilon === undefined
				? { mechanism: "none" }
				: { mechanism: "site_gaussian", epsilon, delta, ...(hasPerson && { unit: "person" }) },
	};
}

/** Returns the first conflict among the options, if any. */
function problemOf({
	protocol,
	published,
	tell,
	count,
	sum,
	largest,
	theirs,
	epsilon,
}: PsiOptions): { readonly option: string; readonly message: string } | undefined {
	if (published === true && protocol !== undefined)
		return { option: "--protocol", message: "--published has its own protocol. Leave out --protocol." };
	if (published === true && (count === true || sum !== undefined || tell === "them"))
		return {
			option: "--published",
			message:
				"--published reveals the matching records to this organization. It cannot be combined with --count, --sum or --tell them.",
		};
	if (count === true && sum !== undefined)
		return { option: "--sum", message: "Choose either --count or --sum. Each requires a separate job." };
	if (epsilon !== undefined && count !== true && sum === undefined)
		return {
			option: "--epsilon",
			message: "--epsilon requires --count or --sum, because matching records are revealed exactly.",
		};
	if ((sum === undefined) !== (largest === undefined) || (theirs === true && sum === undefined))
		return {
			option: "--largest",
			message:
				"--sum requires --largest, a public bound on the column's values. --largest and --theirs require --sum.",
		};
	return undefined;
}
