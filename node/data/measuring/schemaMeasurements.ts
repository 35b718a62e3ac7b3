/** The charged measurements that a schema's sources name, as a later training has to count them. */
import type { SchemaSources } from "#src/data/fieldSources.ts";
import { leavesOf } from "#src/privacy/accounting/events.ts";
import { gaussianEpsilon } from "#src/privacy/accounting/gaussian.ts";
import { decimal } from "#src/privacy/budget/account.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { accountedDelta, DELTA_RESERVE } from "#src/privacy/slack.ts";
import { DELTA_SHARE } from "./measuringPlan.ts";

/** One Gaussian release from every record. */
export interface SchemaMeasurement {
	/** Its ID in the ledger. */
	readonly release: string;
	readonly noiseMultiplier: number;
	/** Its guarantee, stated at the share of a training's delta that a measurement gets. */
	readonly epsilon: number;
	readonly delta: number;
	/** The part of `delta` that it charges directly, outside the accountant. */
	readonly slackDelta: number;
}

/**
 * Beyond the first share of a training's epsilon, a measurement would cost the job more than an eighth of the rest. A proposer
 * may reuse one of that size, and the members' joint measurement then follows it. The second share admits both, so that such a
 * training can be repeated within its epsilon.
 */
const MAX_EPSILON_SHARE = { ofOne: 0.5, ofSeveral: 0.6 };

/** Returns the IDs of the releases that this node's records paid for. */
export function listOwnReleases(sources: SchemaSources = []): string[] {
	const own = sources.filter(({ source }) => source.kind === "measured" && source.member === undefined);
	return [...new Set(own.flatMap(({ source }) => source.release ?? []))];
}

/**
 * Returns those of a schema's measurements that the ledger has.
 * @param releases from {@link listOwnReleases}
 * @param wholeDelta that of the training that will contain them
 */
export function listMeasurements(
	ledger: Pick<BudgetLedger, "jobs">,
	releases: readonly string[],
	wholeDelta: number,
): SchemaMeasurement[] {
	const share = decimal(DELTA_SHARE * wholeDelta);
	return releases.flatMap((release) => {
		const charges = ledger.jobs.listCharges(release).filter(({ partition }) => partition === "train");
		const leaves = charges.flatMap(({ event }) => leavesOf(event, 1));
		// Gaussian releases compose exactly, by adding 1 / z^2.
		const inverses = leaves.flatMap(({ event, count }) =>
			event.kind === "gaussian" ? Math.sqrt(count) / event.noiseMultiplier : [],
		);
		if (inverses.length === 0 || inverses.length < leaves.length) return [];

		const noiseMultiplier = 1 / Math.hypot(...inverses);
		const slackDelta = charges.reduce((sum, { extraDelta }) => sum + extraDelta, 0);
		const epsilon = gaussianEpsilon(noiseMultiplier, accountedDelta(share));
		const delta = Math.max(share, accountedDelta(share) + slackDelta);
		return { release, noiseMultiplier, epsilon, delta, slackDelta };
	});
}

/** Whether a training with this limit can include the measurements, and still leave its job most of the epsilon. */
export function leavesRoomForJob(
	measurements: readonly SchemaMeasurement[],
	limit: { readonly epsilon: number; readonly delta: number },
): boolean {
	const slackDelta = measurements.reduce((sum, one) => sum + one.slackDelta, 0);
	const epsilon = Math.hypot(...measurements.map((one) => one.epsilon));
	const share = measurements.length > 1 ? MAX_EPSILON_SHARE.ofSeveral : MAX_EPSILON_SHARE.ofOne;
	// The tolerance admits a measurement that was planned at exactly this share.
	return epsilon <= 1.001 * share * limit.epsilon && slackDelta <= DELTA_RESERVE * limit.delta;
}
