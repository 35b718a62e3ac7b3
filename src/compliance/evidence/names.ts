/**
 * Resolves user-supplied names to IDs in the log. A mistyped name is an error, so that it cannot look like
 * missing evidence.
 */

import { AlthingError } from "#crypto/error.ts";
import { ambiguity, membersNamed, type NamedMember } from "../../audit/memberNames.ts";
import type { Scope } from "../assessment.ts";
import type { Evidence } from "./evidence.ts";

/**
 * @param asked may name a job by an id prefix, and a federation by id or name
 * @throws AlthingError `compliance.scope_not_found`, `compliance.bad_period`
 */
export function resolvedScope(log: Evidence, asked: Scope): Scope {
	const { job, account, federation, from, to } = asked;
	if (from !== undefined && to !== undefined && Date.parse(from) >= Date.parse(to))
		throw new AlthingError("compliance.bad_period", `The period ends (${to}) before it begins (${from}).`);
	const code = "compliance.scope_not_found";
	const scope = { ...asked };
	if (job !== undefined) {
		const ids = [...log.activities.keys()].filter((id) => id.startsWith(job));
		scope.job = theOne(ids, code, `job ${job}`, "job ls");
	}
	if (account !== undefined) {
		const isKnown =
			log.latest("data.added", account) !== undefined ||
			log.all("budget.changed").some(({ facts }) => facts.details.account === account);
		scope.account = theOne(isKnown ? [account] : [], code, `account ${account}`, "budget tree");
	}
	if (federation !== undefined) {
		const ids = log
			.all("charter.changed")
			.filter(({ facts }) => facts.federationId === federation || facts.federation === federation)
			.map(({ facts }) => facts.federationId);
		scope.federation = theOne(ids, code, `federation ${federation}`, "federation show");
	}
	return scope;
}

/** @returns the peer id of a present or former member @throws AlthingError `compliance.member_not_found` */
export function memberNamed(log: Evidence, name: string): string {
	const members = new Map<string, NamedMember>();
	for (const { time, facts } of log.all("charter.changed"))
		for (const { peer, organization } of facts.members)
			if (!members.has(peer)) members.set(peer, { peer, organization, about: `first logged ${time}` });
	const found = membersNamed([...members.values()], name);
	const code = "compliance.member_not_found";
	if (found.length > 1) throw new AlthingError(code, ambiguity(name, found));
	return theOne(
		found.map(({ peer }) => peer),
		code,
		`member ${name}`,
		"federation show",
	);
}

function theOne(ids: readonly string[], code: string, what: string, command: string): string {
	const [id, other] = new Set(ids);
	if (id !== undefined && other === undefined) return id;
	const problem = id === undefined ? `no ${what}` : `more than one ${what}: give the whole id`;
	throw new AlthingError(code, `The audit log has ${problem}. See \`althing ${command}\`.`);
}
