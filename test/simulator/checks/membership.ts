/** Finds joins, returns and departures that do not finish, although every fault has been repaired. */
import type { MembershipChange, Violation } from "../scenarios/history.ts";
import type { Witness } from "./observe/witness.ts";
import { isUp } from "./observe/world.ts";

/** Each attempt waits for two minutes at each of its stages. */
const ATTEMPTS = 3;

/** Continues each change that a fault has interrupted, as its operator would. */
export async function findUnfinishedChanges(witness: Witness): Promise<Violation[]> {
	const { run } = witness;
	const violations: Violation[] = [];
	for (const change of run.history.changes) {
		if (change.isFinished || !mustFinish(witness, change)) continue;
		run.count(`continued/${change.kind}`);
		let failure = "";
		for (let attempt = 0; attempt < ATTEMPTS && !change.isFinished; attempt++)
			await change.finish().catch((error) => {
				failure = `${error.message} (${error.code})`;
			});
		if (change.isFinished) continue;
		const message = `With every fault repaired, the ${change.kind} of ${change.site.name} does not finish: ${failure}`;
		violations.push({ code: `agreement.unfinished_${change.kind}`, message });
	}
	return violations;
}

/** A member that is lost, damaged or leaving may be the one that a change needs. */
function mustFinish({ run, world }: Witness, change: MembershipChange): boolean {
	if (world.sites.some((site) => !isUp(site) || world.hasBadDisk(site))) return false;
	if (change.site.peer !== change.peer) return false;
	// The manual says that a backup gives the seat back only once.
	const index = run.findIndex(change.site);
	if (run.history.backups.some(({ site, restores }) => site === index && restores.length > 1)) return false;
	const departures = world.listActions(undefined, "leave", "remove").length;
	if (change.kind === "departure") return departures === 1;

	// A ticket is void once a restore has replaced its issuer.
	const hasReturn = run.history.changes.some(({ kind }) => kind === "return");
	return departures === 0 && (change.kind === "return" || !hasReturn);
}
