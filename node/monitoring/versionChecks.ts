/** The doctor's checks of this node's build against its peers' builds. */
import type { DoctorReport } from "../api/operations/node.ts";
import { buildId } from "../build.ts";
import type { Federation } from "../federation/federation.ts";
import { buildText, capabilityNotes, upgradeNotes } from "../network/upgrades.ts";
import { SOFTWARE } from "../version.ts";

type Check = DoctorReport["checks"][number];

const UPGRADE = "upgrade this node: see docs/how-to/backup-and-upgrade.md";

/** Lists the builds, and adds a check for each upgrade that this node or a peer needs. */
export function versionChecks({ chain, network, upgradeNotice }: Federation): Check[] {
	const organizations = new Map(chain?.head.members.map(({ peer, organization }) => [peer, organization]));
	const peers = (network?.peers() ?? []).flatMap((state) =>
		state.software === undefined ? [] : [{ ...state, name: organizations.get(state.peer) ?? state.peer }],
	);
	const own = { name: "this node", software: SOFTWARE, build: buildId() };
	const builds = [...Map.groupBy([own, ...peers], buildText)].map(
		([build, nodes]) => `${build}: ${nodes.map(({ name }) => name).join(", ")}`,
	);
	const check = (state: Check["state"], remedy: string) => (detail: string) => ({
		name: "versions",
		state,
		detail,
		remedy,
	});
	const isBehind = peers.some(({ upgrade }) => upgrade?.who === "self");
	const unread = peers.flatMap(({ name, sentUnread }) => (sentUnread ? [name] : []));
	return [
		{
			name: "builds",
			state: "ok",
			detail: `${builds.join("; ")}. A build is a digest of the installed code, not a commit`,
		},
		...(upgradeNotice === undefined ? [] : [upgradeNotice]).map(check("failed", UPGRADE)),
		...upgradeNotes(peers).map(
			isBehind
				? check("failed", UPGRADE)
				: check(
						"warning",
						"ask them to upgrade; a job continues without them only if enough participants remain",
					),
		),
		...(unread.length === 0
			? []
			: [`This node must upgrade to read all messages from ${unread.join(", ")}.`]
		).map(check("warning", UPGRADE)),
		...capabilityNotes(peers).map(
			check("warning", "until then, only jobs and rules that need them are affected"),
		),
	];
}
