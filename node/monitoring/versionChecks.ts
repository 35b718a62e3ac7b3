/** The doctor's checks of this node's build against its peers' builds. */
import type { DoctorReport } from "../api/operations/node.ts";
import { buildId } from "../build.ts";
import type { Federation } from "../federation/federation.ts";
import { buildText } from "../network/upgrades.ts";
import { SOFTWARE } from "../version.ts";

type Check = DoctorReport["checks"][number];

const BEHIND = {
	state: "failed",
	remedy: "upgrade this node: see docs/how-to/backup-and-upgrade.md",
} as const;
const AHEAD = {
	state: "warning",
	remedy: "ask them to upgrade; a job continues without them only if enough participants remain",
} as const;

/** Lists the builds, and adds a check for each upgrade that this node or a peer needs. */
export function versionChecks(federation: Federation): Check[] {
	const { chain, network } = federation;
	const organizations = new Map(chain?.head.members.map(({ peer, organization }) => [peer, organization]));
	const peers = (network?.peers() ?? []).flatMap((state) =>
		state.software === undefined ? [] : [{ ...state, name: organizations.get(state.peer) ?? state.peer }],
	);
	const own = { name: "this node", software: SOFTWARE, build: buildId() };
	const builds = [...Map.groupBy([own, ...peers], buildText)].map(
		([build, nodes]) => `${build}: ${nodes.map(({ name }) => name).join(", ")}`,
	);
	const isBehind = peers.some(({ upgrade }) => upgrade?.who === "self");
	return [
		{
			name: "builds",
			state: "ok",
			detail: `${builds.join("; ")}. A build is a digest of the installed code, not a commit`,
		},
		...federation
			.listUpgrades()
			.map((detail) => ({ name: "versions", detail, ...(isBehind ? BEHIND : AHEAD) })),
	];
}
