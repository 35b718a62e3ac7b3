/** Tells a testnet daemon which attack to run. */
import { AlthingError } from "../../crypto/error.ts";
import { builtScript } from "../../node/workers/builtScript.ts";
import { type NodeAttack, nodeAttacks, type Ring } from "./nodeAttacks.ts";

/**
 * Returns the URL of the module that makes a daemon run this attack, for `node --import`.
 * @param ring omitted for a single attacker
 * @throws AlthingError `usage.invalid` if the attack requires more attackers
 */
export function attackingModule(name: NodeAttack, ring?: Ring): string {
	const { least } = nodeAttacks[name];
	if ((ring?.attackers ?? 1) < least)
		throw new AlthingError(
			"usage.invalid",
			`The attack ${name} requires ${least} nodes or more, which share their updates.`,
		);
	const module = builtScript(new URL("./attackingNode.ts", import.meta.url));
	module.searchParams.set("attack", name);
	if (ring !== undefined) module.searchParams.set("ring", JSON.stringify(ring));
	return module.href;
}
