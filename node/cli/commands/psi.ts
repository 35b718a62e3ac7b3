/** `althing psi` */

import { type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import type { JsonObject } from "../../api/common.ts";
import { parseInteger, parsePositive } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { ACCEPT_KEYS, keyReportText, reviewKeys } from "../data/keyReport.ts";
import { jobResultText } from "../jobs/resultText.ts";

const EXAMPLES = `
All organizations have added their records under one name, each with a key column.
For keys of several fields and for multi-pass matching, use a job file: althing job submit configs/jobs/psi.yaml

Examples:
  althing psi --data patients
  althing psi --data patients --check
  althing psi --data patients --with "Harbor Hospital" --tell us
  althing psi --data patients --with "Harbor Hospital" "North Clinic"
  althing psi --data patients --with "Harbor Hospital" "North Clinic" --at-least 2
  althing psi --data patients --count --epsilon 1
  althing psi --data patients --sum visits --largest 20`;

interface PsiOptions {
	readonly data: string;
	readonly with?: readonly string[];
	readonly atLeast?: number;
	readonly tell: "both" | "us" | "them";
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
			.description(
				"find the records that this organization and another one, or several, have in common, and nothing of the others",
			)
			.requiredOption("--data <set>", "name of the data set at all of them")
			.option(
				"--with <organization...>",
				"names or peer ids; needed in federations of more than two. Of several, what all have is common",
			)
			.option(
				"--at-least <count>",
				"among several: each learns which of its own records at least so many have, counting itself",
				parseInteger,
			)
			.addOption(
				new Option("--tell <who>", "who learns the common records")
					.choices(["both", "us", "them"])
					.default("both"),
			)
			.option(
				"--published",
				"the other's list is long and stays the same: it is sent once, encoded, and asked about in this job and later ones",
			)
			.option("--count", "tell only how many there are")
			.option("--sum <column>", "tell only the sum of this column over them")
			.option("--largest <value>", "with --sum: public; larger values count as this one", parsePositive)
			.option("--theirs", "with --sum: the column is the other organization's")
			.option(
				"--epsilon <epsilon>",
				"with --count or --sum: noise that keeps this privacy loss",
				parsePositive,
			)
			.option("--delta <delta>", "with --epsilon; 1e-6 by default", parsePositive, 1e-6)
			.option(
				"--maximum-records <count>",
				"public: no organization has more records than this; 1000000 by default",
				parseInteger,
			)
			.option(
				"--maximum-keys-queried <count>",
				"public: most keys on the padded list of an organization that learns the result; approvers see this number",
				parseInteger,
			)
			.option("--ignore-leading-zeros", "read the key 00123 as 123")
			.option("--ignore-separators", "read the keys 12-345, 123-45 and 12345 as the same")
			.option("--check", "only show how the keys here are read; nothing is proposed")
			.option(...ACCEPT_KEYS)
			.option("--timeout <seconds>", "wait no longer; exit code 7", parsePositive)
			.addHelpText("after", EXAMPLES),
		(session, _, options) => intersect(session, options),
	);
}

async function intersect(session: Session, options: PsiOptions): Promise<Outcome> {
	const { out } = session;
	const client = await session.client();
	const spec = psiSpecOf(options, await client.call("federation.show", {}));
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
			? "Done; the other organization alone learns the result."
			: jobResultText(detail, out),
	);
	return exitCodes.ok;
}

async function checkKeys({ client, out }: Session, spec: JsonObject): Promise<Outcome> {
	const answer = await (await client()).call("job.keys", { spec });
	out.result(answer, ({ keys }) =>
		keys === undefined
			? "No report: there is no such dataset with a key column here, or your role is not admin."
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

interface Member {
	readonly peer: string;
	readonly organization: string;
	readonly self: boolean;
}

/** The job that the options stand for. @throws AlthingError `usage.invalid` where they do not name other members */
export function psiSpecOf(
	options: PsiOptions,
	{ members, corruption }: { readonly members: readonly Member[]; readonly corruption: number },
): JsonObject {
	const { data, with: named, tell, count, sum, largest, theirs, epsilon, delta, maximumRecords } = options;
	const { maximumKeysQueried } = options;
	const own = members.find(({ self }) => self);
	const others = members.filter(({ self }) => !self);
	const found = (named ?? [undefined]).map((name) => {
		const [one, ...more] = others.filter(
			({ peer, organization }) => name === undefined || name === peer || name === organization,
		);
		return more.length === 0 ? one?.peer : undefined;
	});
	const compared = [own?.peer, ...found].filter((peer) => peer !== undefined);
	if (own === undefined || new Set(compared).size <= found.length) {
		const names = others.map(({ organization }) => organization);
		throw new AlthingError(
			"usage.invalid",
			`Name one other organization by --with: ${names.join(", ")}. Several find what all have. Where two have one name, take the peer id.`,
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
			`--at-least goes with two other organizations or more under --with, and is 2 to ${Math.max(3, compared.length)}, this one included.`,
			{ option: "--at-least" },
		);
	const isPublished = options.published === true;
	const to = { both: compared, us: [own.peer], them: compared.slice(1) }[isPublished ? "us" : tell];
	// Who may cheat has to prove that it does not.
	const ofTwo = corruption > 0 && kind === "records" ? "ristretto255" : "x25519";
	return {
		name: "common-records",
		technique: "psi",
		protocol: isPublished ? "published_set" : compared.length > 2 ? "shares_of_zero" : ofTwo,
		data: {
			set: data,
			from: compared,
			...(isPublished ? { publishedBy: compared[1] } : {}),
			...(maximumRecords === undefined ? {} : { maximumRecords }),
			...(maximumKeysQueried === undefined ? {} : { maximumKeysQueried }),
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
		privacy: epsilon === undefined ? { mechanism: "none" } : { mechanism: "site_gaussian", epsilon, delta },
	};
}

/** What does not go together. */
function problemOf({
	published,
	tell,
	count,
	sum,
	largest,
	theirs,
	epsilon,
}: PsiOptions): { readonly option: string; readonly message: string } | undefined {
	if (published === true && (count === true || sum !== undefined || tell === "them"))
		return {
			option: "--published",
			message: "A published list is asked for common records, and this organization learns them.",
		};
	if (count === true && sum !== undefined)
		return { option: "--sum", message: "Ask for --count or for --sum: each is a comparison of its own." };
	if (epsilon !== undefined && count !== true && sum === undefined)
		return {
			option: "--epsilon",
			message: "Common records are told exactly; --epsilon goes with --count or --sum.",
		};
	if ((sum === undefined) !== (largest === undefined) || (theirs === true && sum === undefined))
		return {
			option: "--largest",
			message:
				"--sum takes --largest, a public bound on the column's values; --largest and --theirs go with --sum.",
		};
	return undefined;
}
