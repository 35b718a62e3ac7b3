/** Runs the node's test of its connections to the members, and prints checks and the firewall request. */
import type { DoctorReport } from "../../api/operations/node.ts";
import type { ReachReport } from "../../api/operations/reach.ts";
import { outageChecks, routeChecks } from "../../monitoring/reach/checks.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";

type Colors = Session["out"]["colors"];

const MAX_REPEATED_REMEDY_LENGTH = 80;

/**
 * Asks the running node to test both directions, so that the test has the service's proxy and restrictions.
 * @param ticket tests this ticket's addresses, unless the node has already joined its federation
 * @throws AlthingError `federation.bad_ticket`, and the errors of any call
 */
export function testReach(client: RpcClient, ticket?: string): Promise<ReachReport> {
	return client.call("peer.test", ticket === undefined ? {} : { ticket });
}

/** `althing doctor --ticket-file`. Returns the exit code. */
export async function diagnoseTicket({ client, out }: Session, ticket: string): Promise<number> {
	const reach = await testReach(await client(), ticket);
	const checks = [...outageChecks(reach), ...routeChecks(reach)];
	out.result({ healthy: reach.connected, checks, reach }, () => reachText(reach, out.colors));
	return reach.connected ? exitCodes.ok : exitCodes.failed;
}

/** Returns the whole result for a terminal: each obstacle with its remedy, and then the firewall request. */
export function reachText(report: ReachReport, colors: Colors): string {
	const lines = checkLines([...outageChecks(report), ...routeChecks(report)], colors);
	if (lines.length === 0) return "This node belongs to no federation, so there is no connection to test.";
	return [...lines, ...requestLines(report)].join("\n");
}

export function checkLines(checks: DoctorReport["checks"], colors: Colors): string[] {
	const color = { ok: colors.green, warning: colors.yellow, failed: colors.red };
	return checks.flatMap(({ state, name, detail, remedy }, index) => {
		const line = `${color[state](state.padEnd(8))} ${printable(name)}: ${printable(detail)}`;
		if (remedy === undefined) return [line];
		const earlier = checks.slice(0, index).find((check) => check.remedy === remedy);
		const isRepeated = earlier !== undefined && remedy.length > MAX_REPEATED_REMEDY_LENGTH;
		const advice = isRepeated ? `See the advice under "${earlier.name}".` : remedy;
		return [line, `         ${colors.dim(printable(advice))}`];
	});
}

/** Returns the firewall request under a line that says what to do with it, or nothing if no rule is needed. */
export function requestLines({ firewallRequest }: Pick<ReachReport, "firewallRequest"> = {}): string[] {
	if (firewallRequest === undefined) return [];
	const lines = firewallRequest.split("\n").map((line) => printable(line));
	return [
		"",
		"Send this to your network team, and run `althing doctor` again after the change:",
		"",
		...lines,
	];
}
