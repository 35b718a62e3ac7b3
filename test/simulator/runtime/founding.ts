/** How people found a federation and join it. */
import type { Simulation } from "./simulation.ts";
import type { Site } from "./site.ts";

const PATIENCE_MS = 600_000;

/** Invites a running site, which joins with the ticket and confirms the charter. All members must be able to approve. */
export async function admit(simulation: Simulation, inviter: Site, newcomer: Site): Promise<void> {
	const { ticket } = await inviter.call("federation.invite", { organization: newcomer.name });
	await newcomer.call("federation.join", { ticket });
	const isMember = async () => (await newcomer.call("node.status", {})).ready;
	if (!(await simulation.until(isMember, PATIENCE_MS))) throw new Error(`${newcomer.name} was not admitted.`);
	const { charterHash } = await newcomer.call("federation.show", {});
	await newcomer.call("federation.confirm", { charterHash });
}

/** Founds a federation of running sites, and resolves once each holds its share of the threshold key. */
export async function found(
	simulation: Simulation,
	sites: readonly Site[],
	rules: Record<string, unknown>,
): Promise<void> {
	const [founder, ...others] = sites as [Site, ...Site[]];
	await founder.call("federation.create", { name: "simulated", rules });
	for (const site of others) await admit(simulation, founder, site);
	for (const site of sites) {
		const holdsKey = async () => {
			const { key } = await site.call("keys.show", {});
			return key?.holders.filter(({ ready }) => ready).length === sites.length;
		};
		if (!(await simulation.until(holdsKey, PATIENCE_MS))) throw new Error(`${site.name} has no key share.`);
	}
}
