/**
 * Each participant's track record, for selection strategies that use the past. It is part of every certified
 * result, so a node that was offline selects the same participants as the others.
 */
import { z } from "zod";
import type { PeerId } from "#crypto/primitives/identity.ts";

/** The {@link ParticipantRecord.reliability} of a participant that always survived. */
const FULL_RELIABILITY = 1024;
/** Sets the decay of the reliability average: each update replaces one eighth of it. */
const RELIABILITY_SHIFT = 3;

const rounds = z.int().min(0).max(1_000_000);

export const participantRecordSchema = z.strictObject({
	/** The number of released rounds for which it was selected. */
	invited: rounds,
	/** The number of those rounds whose sum included it. */
	survived: rounds,
	/** The last round whose sum included this participant, or -1 if there is none. */
	lastSurvived: z.int().min(-1).max(1_000_000),
	/** Its last reported mean loss, scaled to 0 to 254; absent if it has reported none. */
	loss: z.int().min(0).max(254).optional(),
	/**
	 * The exponential moving average of how often the participant survives when invited, in units of 1/1024.
	 */
	reliability: z.int().min(0).max(FULL_RELIABILITY),
});

/** The report of a participant whose noisy record count was too small to use. */
export const NO_IDEA = 255;

export type ParticipantRecord = z.infer<typeof participantRecordSchema>;

/** In the order in which the job's participants joined it. */
export type SelectionHistory = readonly ParticipantRecord[];

/** Returns the history before the first round, in which all participants count as reliable. */
export function emptyHistory(participants: number): SelectionHistory {
	return Array.from({ length: participants }, () => ({
		invited: 0,
		survived: 0,
		lastSurvived: -1,
		reliability: FULL_RELIABILITY,
	}));
}

/**
 * Extends the history with participants that have joined.
 * @param participants the current number
 */
export function historyWithJoined(history: SelectionHistory, participants: number): SelectionHistory {
	return [...history, ...emptyHistory(participants - history.length)];
}

/** Returns the history after a released round. A void round leaves it unchanged. */
export function historyAfter(
	history: SelectionHistory,
	members: readonly PeerId[],
	round: {
		readonly number: number;
		readonly invited: readonly PeerId[];
		readonly survivors: readonly PeerId[];
		/** The losses that the survivors reported, if the job uses them. */
		readonly losses?: ReadonlyMap<PeerId, number> | undefined;
	},
): SelectionHistory {
	const invited = new Set(round.invited);
	const survivors = new Set(round.survivors);
	return members.map((peer, index) => {
		const record = history[index]!;
		if (!invited.has(peer)) return record;
		const survived = survivors.has(peer) ? 1 : 0;
		const reported = round.losses?.get(peer) ?? NO_IDEA;
		const loss = reported < NO_IDEA ? reported : record.loss;
		return {
			invited: record.invited + 1,
			survived: record.survived + survived,
			lastSurvived: survived === 1 ? round.number : record.lastSurvived,
			...(loss === undefined ? {} : { loss }),
			reliability:
				record.reliability -
				(record.reliability >> RELIABILITY_SHIFT) +
				survived * (FULL_RELIABILITY >> RELIABILITY_SHIFT),
		};
	});
}
