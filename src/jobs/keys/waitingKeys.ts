/** The keys of a job file that say whom its start waits for, and for how long. */
import { z } from "zod";
import { isPeerId } from "#crypto/primitives/identity.ts";

const UNIT_MS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
const DURATION = /^([1-9]\d{0,4})([smhd])$/;
/** The RPC's times have years of four digits. */
const LATEST_MS = Date.parse("9999-12-31T23:59:59Z");
/** The most members that `waitFor` can list. */
export const MAX_NAMED = 256;

/** A time span such as `14d`. */
export const lifetime = z.string().regex(DURATION, "must be a number and a unit (s, m, h or d), such as 14d");

const waitFor = z.union([
	z.enum(["all", "quorum"]),
	z
		.array(z.string().max(64).refine(isPeerId, "must name a member, as listed by `althing peers`"))
		.min(1)
		.max(MAX_NAMED)
		.refine((peers) => new Set(peers).size === peers.length, "must list each member only once"),
]);

// No schema defaults: they would change the hash of signed jobs.
export const waitingKeys = {
	waitFor: waitFor
		.optional()
		.describe(
			"Which members the job waits for before it starts. `all` waits until every member has accepted or refused, even one that is offline. A list names members that must take part. `quorum` starts five seconds after enough members have accepted. The default is the charter's `jobDefaults.waitFor`. Without that rule, a query or a study waits for the connected members, and other jobs for a quorum.",
		),
	expires: z
		.union([lifetime, z.iso.date(), z.iso.datetime({ offset: true }).max(40)], {
			error:
				"must be a time span such as 14d (s, m, h or d), a date such as 2027-03-31, or a time such as 2027-03-31T12:00:00Z",
		})
		.optional()
		.describe(
			"When the proposal expires if the job has not started: a duration after submission (`90m`, `12h`, `14d`), a date (the end of that day in UTC), or a timestamp with a time zone. The default is the charter's `jobDefaults.expires`, or else never.",
		),
};

/**
 * Returns the Unix time in ms at which a proposal expires, or undefined if it never does.
 * @param proposedAt ISO 8601, as the submitter signed it
 */
export function expiryMsOf(expires: string | undefined, proposedAt: string): number | undefined {
	if (expires === undefined) return undefined;

	const [, count, unit] = DURATION.exec(expires) ?? [];
	const expiryMs =
		unit === undefined
			? Date.parse(expires) + (expires.includes("T") ? 0 : UNIT_MS.d)
			: Date.parse(proposedAt) + Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
	return Math.min(Math.max(expiryMs, 0), LATEST_MS);
}
