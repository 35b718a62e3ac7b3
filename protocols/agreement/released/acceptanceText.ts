/**
 * Versions up to 0.4.0 append an acceptance's facts to its signed `reason`, and look for these words in other members'
 * acceptances. Jobs that do not need the capability `edition-5` still do.
 */
import { type AcceptanceFacts, budgetLimitsSchema } from "../acceptanceFacts.ts";

const WITHOUT_SPENT = ", without our oldest deliveries, whose budget is spent";
const LIMITS = /, under a (broad|peaked) budget of epsilon (\S+) at delta ([^\s,]+)/;

export function appendFacts(
	reason: string,
	{ budgetLimits: limits, omitsDeliveries }: AcceptanceFacts,
): string {
	const budget =
		limits &&
		`, under a ${limits.weights} budget of epsilon ${limits.epsilonLimit} at delta ${limits.deltaLimit}`;
	return `${reason}${budget ?? ""}${omitsDeliveries ? WITHOUT_SPENT : ""}`;
}

/** Splits an acceptance's reason into its facts and the remaining text. Unusable limits stay in the text. */
export function extractFacts(text: string): AcceptanceFacts & { readonly reason: string } {
	const omitsDeliveries = text.endsWith(WITHOUT_SPENT);
	const reason = omitsDeliveries ? text.slice(0, -WITHOUT_SPENT.length) : text;
	const [, weights, epsilon, delta] = LIMITS.exec(reason) ?? [];
	const limits = budgetLimitsSchema.safeParse({
		epsilonLimit: Number(epsilon),
		deltaLimit: Number(delta),
		weights,
	});
	return {
		reason,
		...(limits.success && { reason: reason.replace(LIMITS, ""), budgetLimits: limits.data }),
		...(omitsDeliveries && { omitsDeliveries }),
	};
}
