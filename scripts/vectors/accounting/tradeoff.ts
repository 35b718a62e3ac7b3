/**
 * Trade-off curves from the privacy loss distribution: an attacker's highest true positive rate at each false
 * positive rate.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import type { Precision } from "#src/privacy/accounting/pld/composition.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";

/** Each of these deltas gives one line that bounds the trade-off curve. More lines give a tighter bound. */
const DELTAS = Array.from({ length: 150 }, (_, i) => 10 ** (-9 + (9 * i) / 149)).filter((delta) => delta < 1);

/**
 * For each false positive rate, bounds the true positive rate of any membership test. (epsilon, delta)-DP
 * allows at most delta + e^epsilon fpr and, with the hypotheses swapped, at most 1 - e^-epsilon (1 - delta -
 * fpr) (Wasserman, Zhou 2010; Kairouz, Oh, Viswanath 2015). The result is the minimum over many deltas.
 * @param falsePositiveRates each in [0, 1]
 * @throws AlthingError `privacy.bad_rate`, and the errors of `pldEpsilon`
 */
export function tradeoffFromPld(
	event: PrivacyEvent,
	falsePositiveRates: readonly number[],
	options: Precision = {},
): number[] {
	if (!falsePositiveRates.every((rate) => rate >= 0 && rate <= 1)) {
		throw new AlthingError("privacy.bad_rate", "A false positive rate is a number from 0 to 1.");
	}
	const lines = DELTAS.map((delta) => ({ delta, epsilon: pldEpsilon(event, delta, options).upper }));
	return falsePositiveRates.map((rate) => {
		let most = 1;
		for (const { delta, epsilon } of lines) {
			most = Math.min(most, delta + Math.exp(epsilon) * rate, 1 - Math.exp(-epsilon) * (1 - delta - rate));
		}
		return most;
	});
}
