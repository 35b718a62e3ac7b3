/** Upgrade advice for incompatible protocol versions, shared by the log and all commands. */
import type { UpgradeNeeded } from "./port.ts";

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
		const group = groups.get(key) ?? { upgrade, names: [] };
		groups.set(key, group);
		group.names.push(name);
	}
	return [...groups.values()]
		.sort((a, b) => Number(b.upgrade.who === "self") - Number(a.upgrade.who === "self"))
		.map(({ upgrade: { who, to }, names }) =>
			who === "self"
				? `This node must upgrade to ${to} or later: until then it cannot work with ${names.join(", ")}.`
				: `Must upgrade to ${to} or later: ${names.join(", ")}. Until then this node cannot work with them.`,
		);
}
