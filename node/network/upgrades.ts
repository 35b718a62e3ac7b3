/** Upgrade advice, shared by the log and all commands. */
import type { PeerRelease, UpgradeNeeded } from "./port.ts";

/** Names a build, such as `althing 0.4.0 (build 5f0c1e22a9d4)`. */
export function buildText({ software = "an unknown build", build }: PeerRelease): string {
	return build === undefined ? software : `${software} (build ${build})`;
}

/**
 * Returns one sentence per required upgrade, this node's first.
 * @param peers with their display names; those without `upgrade` are ignored
 */
export function upgradeNotes(
	peers: readonly { readonly name: string; readonly upgrade?: UpgradeNeeded | undefined }[],
): string[] {
	const groups = new Map<string, { readonly upgrade: UpgradeNeeded; readonly names: string[] }>();
	for (const { name, upgrade } of peers) {
		if (upgrade === undefined) continue;
		const key = `${upgrade.who} ${upgrade.to}`;
		const group = groups.getOrInsert(key, { upgrade, names: [] });
		group.names.push(name);
	}
	return [...groups.values()]
		.sort((a, b) => Number(b.upgrade.who === "self") - Number(a.upgrade.who === "self"))
		.map(({ upgrade: { who, to }, names }) =>
			who === "self"
				? `This node must upgrade to ${to}: until then it cannot work with ${names.join(", ")}.`
				: `These peers must upgrade to ${to}: ${names.join(", ")}. Until then this node cannot work with them.`,
		);
}
