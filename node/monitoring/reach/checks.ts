/** Presents the result of `peer.test` as checks of `althing doctor`. */
import type { DoctorReport } from "../../api/operations/node.ts";
import type { MemberReach, ReachReport } from "../../api/operations/reach.ts";
import { failureText } from "../../network/diagnosis/failureText.ts";
import { lostLinkChecks } from "../linkChecks.ts";
import { clockChecks } from "./clock.ts";

type Check = DoctorReport["checks"][number];

const ROUTES: Partial<Record<MemberReach["outbound"], string>> = {
	direct: "reached directly",
	proxy: "reached through the proxy",
	relay: "reached only through a relay",
};

const UNTESTED: Readonly<Record<NonNullable<MemberReach["untested"]>, string>> = {
	not_member: "this node is not a member yet",
	not_connected: "not connected",
	no_answer: "no answer, so try again in a minute",
	not_asked: "enough others were asked",
};

/** Returns a check for each member and relay that is not connected. `node.doctor` reports these too. */
export function outageChecks({ members, relays, connected }: ReachReport): Check[] {
	const lost = members
		.filter((member) => !member.connected)
		.map((member) => ({ name: nameMember(member), failure: member.failure }));
	return [
		...lostLinkChecks(lost, "failed"),
		// These are not grouped with the others, because `node.doctor` has a check of its own for versions.
		...lost.flatMap(({ name, failure }): Check[] => {
			const check = { name: `link to ${name}`, state: "failed" } as const;
			if (failure === undefined) return [{ ...check, detail: "still connecting", remedy: "Test again." }];
			return failure.step === "version"
				? [{ ...check, detail: failureText(failure), remedy: failure.advice }]
				: [];
		}),
		...relays.flatMap(({ failure }): Check[] => {
			const state = connected ? "warning" : "failed";
			return failure ? [{ name: "relay", state, detail: failureText(failure), remedy: failure.advice }] : [];
		}),
	];
}

/** Returns the checks of how connected members are reached, of the inbound direction, and of the clock. */
export function routeChecks(report: ReachReport): Check[] {
	const routes = Map.groupBy(
		report.members.filter(({ connected }) => connected),
		describeRoute,
	);
	return [
		...[...routes].map(([detail, members]): Check => {
			const name = `route to ${members.map(nameMember).join(", ")}`;
			const [{ hasRoute, failure }] = members as [MemberReach];
			return hasRoute
				? { name, state: "ok", detail }
				: { name, state: "warning", detail, remedy: failure?.advice };
		}),
		...inboundChecks(report),
		...clockChecks(report.members.flatMap(({ clockAheadSeconds }) => clockAheadSeconds ?? [])),
	];
}

function describeRoute({ outbound, failure, hasRoute }: MemberReach): string {
	const why = failure === undefined ? "" : `: ${failureText(failure)}`;
	if (!hasRoute) return `connected, but a new connection cannot be opened${why}`;
	if (failure?.obstacle.code === "no_address")
		return "it connects to this node, and advertises no direct address";
	return ROUTES[outbound] ?? `it connects to this node, which cannot dial it directly${why}`;
}

function inboundChecks({ members, relays, inbound: { needed, failure }, rules }: ReachReport): Check[] {
	if (members.length === 0 && relays.length === 0 && !needed) return [];
	const name = "inbound connections";
	// A ticket names only the inviter, and the other members may need this node's port.
	if (members.some(({ untested }) => untested === "not_member"))
		return [
			{
				name,
				state: "ok",
				detail: `not tested, because ${UNTESTED.not_member}. Run \`althing doctor\` once it is`,
			},
		];
	const list = (wanted: MemberReach["inbound"]) =>
		members
			.filter(({ inbound }) => inbound === wanted)
			.map(nameMember)
			.join(", ");

	const clauses: string[] = [];
	if (list("direct")) clauses.push(`${list("direct")} can dial this node`);
	if (list("relay")) clauses.push(`${list("relay")} can reach this node through a relay`);
	if (failure !== undefined) clauses.push(`members cannot dial this node directly: ${failure.reason}`);
	else if (list("failed")) clauses.push(`${list("failed")} cannot dial this node`);
	for (const [untested, group] of Map.groupBy(members, (member) => member.untested))
		if (untested !== undefined)
			clauses.push(`unknown for ${group.map(nameMember).join(", ")} (${UNTESTED[untested]})`);
	if (clauses.length === 0) clauses.push("not tested, because the federation has no other member yet");
	const detail = clauses.join("; ");

	const hasAllRoutes = members.every(({ hasRoute }) => hasRoute);
	if (!needed && hasAllRoutes) {
		const why =
			members.length === 0 ? "this node has a relay" : "this node or a relay opens every connection";
		return [{ name, state: "ok", detail: `${detail}. No inbound port is needed, because ${why}` }];
	}
	// A lone node on loopback is a trial on one machine.
	const isTrial = members.length === 0 && failure?.obstacle.code === "loopback_only";
	const isBlocked = needed && !isTrial && (members.length === 0 || !hasAllRoutes);
	if (isBlocked && failure !== undefined) return [{ name, state: "warning", detail, remedy: failure.advice }];
	if (members.length > 0 && rules.some(({ kind }) => kind === "inbound"))
		return [{ name, state: "warning", detail, remedy: "Use a relay, or have the port opened." }];
	return [{ name, state: "ok", detail }];
}

function nameMember({ organization }: MemberReach): string {
	return organization ?? "the inviting member";
}
