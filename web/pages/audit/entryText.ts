/** One-line summaries of audit entries. */

import { shareText } from "#src/audit/approvalBook.ts";
import type { Entry, EntryType, FactsOf } from "#src/audit/entry.ts";
import { unitText } from "#src/privacy/budget/unitText.ts";
import { counted, EXACT_TEXT, formatBytes, formatNumber, formatWords } from "../../format.ts";

/** Returns the organization name of a peer id. */
type NameOf = (peer: string) => string;

const PEER_ID = /^12D3KooW\w{44}$/;
const words = (identifier: string) => identifier.replaceAll("_", " ");
const times = (calls: number) => (calls === 1 ? "" : `, ${counted(calls, "time")}`);

const SUMMARIES: { readonly [Type in EntryType]?: (facts: FactsOf<Type>, nameOf: NameOf) => string } = {
	"job.proposed": ({ submitter, technique, disclosure }) =>
		`${submitter.organization} proposes ${words(technique)}${disclosure?.items[0]?.protection === "exact" ? ", with exact disclosures" : ""}`,
	"job.accepted": ({ by, standingApproval, partOf }) => {
		const part = partOf
			? `: ${partOf.analyses.map((at) => `analysis ${at + 1}`).join(", ")} of study ${partOf.job.slice(0, 12)}`
			: "";
		return standingApproval === undefined
			? `Approved by ${by === "person" ? "a person" : by}${part}`
			: `Accepted under standing approval ${standingApproval.id}${part}`;
	},
	"approval.granted": ({ purpose, limits, until }) => `${purpose}: ${shareText(limits)}, until ${until}`,
	"approval.revoked": ({ id }) => `Standing approval ${id}`,
	"approval.raised": ({ id, share }) =>
		`The job now counts as ${shareText(share)} against standing approval ${id}`,
	"approval.settled": ({ id, share }) => `The job used ${shareText(share)} under standing approval ${id}`,
	"code.approved": ({ trainer, hash }) => `Version ${hash.slice(0, 12)} of trainer ${trainer}`,
	"trainer.granted": ({ trainer, dataset }) => `Credentials of trainer ${trainer} for dataset ${dataset}`,
	"trainer.revoked": ({ trainer }) => `Credentials of trainer ${trainer}`,
	"trainer.attached": ({ trainer, address }) => `Trainer ${trainer} from ${address}`,
	"job.started": ({ participants, recipient }) =>
		`Started with ${counted(participants.length, "organization")}${recipient ? ", plus a recipient that contributes no records" : ""}`,
	"job.restarted": ({ participant, afterInputs }) =>
		`${participant.organization} restarted ${afterInputs ? "after" : "before"} inputs were shared`,
	"job.data_removed": ({ sizeBytes }) =>
		`Removed the job's models and round data (${formatBytes(sizeBytes)})`,
	"budget.charged": ({ epsilonAfter, epsilonLimit, accountUnit: unit }) =>
		epsilonAfter === undefined
			? "Covered by an earlier attempt's charge, so no more budget was spent"
			: `The account has spent ε ${formatNumber(epsilonAfter)} of ${formatNumber(epsilonLimit)} ${unitText({ unit })}`,
	"budget.refunded": ({ staysCharged }) =>
		`The attempt released nothing${staysCharged ? ", but the charge is not refunded, because another attempt may have released the output" : ""}`,
	"release.made": ({ kind, round = 0, contributed, mechanism, epsilonSpent }) => {
		// The log counts rounds from 0, and the dashboard from 1.
		const result = `Result of ${kind === "round" ? `round ${round + 1}` : `a ${kind}`}`;
		if (!contributed) return `${result}, without this organization's records`;
		if (mechanism === "none") return `${result}: ${EXACT_TEXT}`;
		// A vertical job reveals its intersection before its first charge, which must not read as epsilon 0.
		if (!epsilonSpent) return `${result}: ${words(mechanism)}`;
		return `${result}: ${words(mechanism)}, ε ${formatNumber(epsilonSpent)}${kind === "round" ? " so far" : ""}`;
	},
	"messages.sent": ({ messages, peer }, nameOf) => `${counted(messages, "message")} to ${nameOf(peer)}`,
	"messages.received": ({ messages, peer }, nameOf) => `${counted(messages, "message")} from ${nameOf(peer)}`,
	"model.exported": ({ file }) => `Model file ${file}`,
	"egress.sent": ({ content, integration }) => `${formatWords(content)} (${integration})`,
	"key.used": ({ use }) => `This node's share of ${use === "opening" ? "a decryption" : "a signature"}`,
	"log.exported": ({ from, to }) => `Audit entries ${from} to ${to - 1}`,
	"backup.made": () => "A backup",
	"report.made": () => "A compliance report",
	"log.checkpoint": ({ size, witnesses }) =>
		`${counted(size, "entry", "entries")}, ${counted(witnesses.length, "cosignature")}`,
	"log.verified": ({ holds, flaw }) => (holds ? "The log is intact" : `Failed: ${flaw}`),
	"compliance.changed": ({ states }) => `${counted(Object.keys(states).length, "control")} changed state`,
	"rpc.called": ({ method, calls }) => method + times(calls),
	"rpc.refused": ({ method, code, calls }) => `${method}: ${code}${times(calls)}`,
};

/** Returns a one-line summary. Types without a template show their first few short fields. */
export function summaryOf({ type, facts }: Entry, nameOf: NameOf): string {
	return (
		SUMMARIES[type]?.(facts as never, nameOf) ??
		factRows(facts, nameOf)
			.filter(([name, text]) => !/Ids?$/.test(name) && text !== "" && text.length < 60)
			.slice(0, 3)
			.map(([name, text]) => `${name}: ${text}`)
			.join(", ")
	);
}

/** Flattens fields to dotted paths, replacing peer ids with organization names. */
export function factRows(facts: object, nameOf: NameOf, path = ""): [string, string][] {
	const isNested = (value: unknown): value is object => typeof value === "object" && value !== null;
	return Object.entries(facts).flatMap(([key, value]): [string, string][] => {
		const values = [value].flat();
		if (values.some(isNested)) return factRows(value, nameOf, `${path}${key}.`);
		return [[path + key, values.map((one) => named(`${one}`, nameOf)).join(", ")]];
	});
}

/** Resolves an actor, which is a person, a token's name or a peer id, to a display name. */
export function named(text: string, nameOf: NameOf): string {
	return PEER_ID.test(text) ? nameOf(text) : text;
}

/** Returns the recipient and size of an outbound entry. */
export function departureOf(entry: Entry, nameOf: NameOf): { to: string | undefined; size?: string } {
	// A person's actor has a space, and a token's name has none.
	const caller = entry.actor && (entry.actor.includes(" ") ? entry.actor : `Token ${entry.actor}`);
	switch (entry.type) {
		case "messages.sent":
			return { to: nameOf(entry.facts.peer), size: `≤ ${formatBytes(entry.facts.bytesAtMost)}` };
		case "egress.sent":
			return { to: entry.facts.destination, size: formatBytes(entry.facts.sizeBytes) };
		case "backup.made":
		case "model.exported":
			return { to: caller, size: formatBytes(entry.facts.sizeBytes) };
		case "key.used":
			return { to: named(entry.facts.asker, nameOf) };
		case "release.made":
			return { to: entry.facts.kind === "round" ? "The job's participants and any recipient" : caller };
		default:
			return { to: caller };
	}
}
