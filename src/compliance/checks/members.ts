/** Checks of the other organizations that took part in jobs. */

import { type Agreement, inForceAt } from "../registers/agreements.ts";
import { anyOf, type Check, judged, named, type Problem, unknown } from "./check.ts";
import { eachJob } from "./jobs.ts";

const NO_JOB = "No job with others ran in scope.";
/** The European Union, Iceland, Liechtenstein and Norway. */
const EEA = new Set(
	"AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IS IT LI LT LU LV MT NL NO PL PT RO SE SI SK".split(" "),
);

/**
 * @param problemOf receives the agreements in force at a job's first and last activity, with undefined where
 *   there was none
 */
function eachPartner(problemOf: (inForce: readonly (Agreement | undefined)[]) => Problem): Check["cases"] {
	return (examined) => {
		const { log } = examined;
		const own = new Set(log.all("node.started").map(({ facts }) => facts.peer));
		const byPeer = Map.groupBy(log.all("compliance.agreement"), ({ facts }) => facts.peer);
		return eachJob(({ starts, worked }) => {
			const start = starts.at(-1);
			if (start === undefined || worked === undefined) return [];
			const { participants, recipient } = start.facts;
			return (recipient === undefined ? participants : [...participants, recipient])
				.filter(({ peer }) => !own.has(peer))
				.map(({ peer, organization }) => {
					const agreements = byPeer.get(peer);
					const member = named("member", organization);
					if (agreements === undefined) return unknown(member, "has no agreement on file", start);
					const inForce = [worked.first, worked.last].map(({ time }) => inForceAt(agreements, time));
					const cited = inForce.map((agreement) => agreement ?? agreements.at(-1));
					return judged(member, problemOf(inForce), start, ...cited);
				});
		})(examined);
	};
}

export const memberChecks = {
	"members.agreements": {
		evidence: "cfg.peers",
		text: "For each other participant of a job, an agreement on file was in force at the job's first and last work in the period.",
		none: NO_JOB,
		holds: (members) => `An agreement was in force with ${members}.`,
		cases: eachPartner(
			(inForce) => inForce.includes(undefined) && "took part in a job while no agreement was in force",
		),
	},
	"members.transfers": {
		evidence: "inv.flows",
		text: "For each other participant of a job, the agreement in force declares a country of the EEA or names a transfer instrument.",
		none: NO_JOB,
		holds: (members) => `A country of the EEA or a transfer instrument is declared for ${members}.`,
		cases: eachPartner(
			(inForce) =>
				!inForce.every((one) => one && (EEA.has(one.facts.country) || one.facts.transferInstrument)) &&
				"took part in a job while neither a country of the EEA nor a transfer instrument was declared for it",
		),
	},
	"messages.recipients": {
		evidence: "log.egress",
		text: "Each logged recipient of a job's messages is named, with its organization, in a charter of that job's federation.",
		none: "No messages of jobs are on record in scope.",
		holds: (jobs) =>
			`The logged messages of ${jobs} were addressed only to organizations in a charter. This check does not cover relays or proxies, which carry messages in encrypted form.`,
		cases: eachJob(({ name, recipients }, proposed, { log }) => {
			if (recipients.length === 0) return [];
			const charters = log
				.all("charter.changed")
				.filter(({ facts }) => facts.federationId === proposed.facts.federationId);
			const members = new Set(charters.flatMap(({ facts }) => facts.members.map(({ peer }) => peer)));
			const strangers = recipients.map(({ peer }) => peer).filter((peer) => !members.has(peer));
			return judged(
				name,
				anyOf(strangers, (peers) => `sent messages to ${peers}, which no charter names`),
				...charters,
				...recipients,
			);
		}),
	},
} satisfies Record<string, Check>;
