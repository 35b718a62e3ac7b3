/** What the person who approves a job should know about its charter. */
import type { Charter } from "#protocols/federation/index.ts";
import { changedRules } from "../../federation/changedRules.ts";

/** Returns a notice if a job names an earlier version than the current one, with what has changed since. */
export function earlierCharterNotices(own: Charter, current: Charter): string[] {
	if (own.version >= current.version) return [];

	const changes = [
		...onlyIn(current, own).map((name) => `${name} joined, and cannot take part`),
		...onlyIn(own, current).map((name) => `${name} is no longer a member`),
		...changedRules(own.rules, current.rules),
	];
	const since = changes.length === 0 ? "" : ` Since then: ${changes.join("; ")}.`;
	return [
		`The job was submitted under the federation's charter version ${own.version}, but version ${current.version} is in force.${since} If in doubt, reject the job and have it submitted again.`,
	];
}

function onlyIn(one: Charter, other: Charter): string[] {
	const others = new Set(other.members.map(({ peer }) => peer));
	return one.members.filter(({ peer }) => !others.has(peer)).map(({ organization }) => organization);
}
