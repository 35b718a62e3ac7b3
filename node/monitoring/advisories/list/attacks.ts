/** The advisories on results that relied on honest members. Each subject completes "A cheating member could ...". */
import type { Advisory } from "./advisory.ts";

export const ATTACKS: readonly Advisory[] = [
	{
		id: "ALT-082",
		since: "0.1.0",
		fixed: "0.3.0+store8",
		fixes: ["698587fc"],
		subject:
			"as a coordinator, remove the masks of a participant that restarted during a round's key exchange",
		remedy: "Nothing shows whether this happened. The update still had its share of the noise.",
		concerns: [["sums"]],
	},
	{
		id: "ALT-083",
		since: "0.1.0",
		fixed: "0.3.0+store9",
		fixes: ["a16cd936"],
		subject:
			"among three or four members, repeat rounds, have their charges refunded, and choose the model: 33 sums in a job of 6 rounds, at a recorded epsilon of 0",
		remedy: "Look for rounds that were repeated or skipped. `althing budget audit` does not show it.",
		concerns: [["sums"]],
	},
	{
		id: "ALT-084",
		since: "0.3.0+store9",
		fixed: "0.4.0",
		fixes: ["5149f560"],
		subject:
			"together with a second one, subtract noise from the fast rounds of a job with sums of two among three or more members. Its statement said that epsilon depends on no other member",
		remedy:
			"If two participants may have colluded, treat that epsilon as understated. Federations of two are not affected.",
		concerns: [["model", "private", "pairs"]],
	},
	{
		id: "ALT-085",
		since: "0.1.0",
		fixed: "0.3.0+store9",
		fixes: ["f292869f"],
		subject: "as the founder, show a newcomer a charter of invented members",
		remedy:
			"Compare the charter hash of `althing federation show` with the other members, over another channel.",
		unchecked: "The store holds no trace of it.",
	},
	{
		id: "ALT-086",
		since: "0.2.0",
		fixed: "0.3.0+store8",
		fixes: ["e4440f81"],
		subject: "have a secret-shared training round opened twice, among more than nine participants",
		remedy: "Look for rounds that were repeated.",
		concerns: [["shared"]],
	},
	{
		id: "ALT-087",
		since: "0.2.0",
		fixed: "0.3.0+store8",
		fixes: ["fc036652", "4dc2ec4d"],
		subject: "read another participant's inputs to an exact MPC job, by restarting it",
		remedy: "Look for jobs that restarted repeatedly.",
		concerns: [["mpc", "exact"]],
	},
	{
		id: "ALT-088",
		since: "0.2.0",
		fixed: "0.3.0+store8",
		fixes: ["69ea402c"],
		subject: "replace the federation's key with one that it knows, while leading a renewal",
		remedy:
			"Compare `althing keys show` with the public key that you first recorded. If it changed without a reason, decrypt what you need and run `althing keys reshare --new-key`.",
		concerns: [["key"]],
	},
	{
		id: "ALT-089",
		since: "0.2.0",
		fixed: "0.3.0+store8",
		fixes: ["69ea402c", "340088bc"],
		subject: "get a renewed share with a stolen identity key",
		remedy:
			"`keys refresh` never locked a thief out. Follow the [break-in procedure](../how-to/membership-and-keys.md#recover-from-a-compromise).",
		concerns: [["key"]],
	},
	{
		id: "ALT-090",
		since: "0.2.0",
		fixed: "0.3.0+store8",
		fixes: ["54196e18", "f489a9f0"],
		subject:
			"learn pairwise intersections as the hub of multi-party PSI, or get eight counts from one PSI job",
		remedy: "Treat such a count's epsilon as understated.",
		concerns: [["psi"]],
	},
	{
		id: "ALT-091",
		since: "0.1.0",
		fixed: "0.3.0+store8",
		fixes: ["64da9f91", "d8ebee99"],
		subject:
			"forge the root of a round with `cohortSize`, or pass a huge update through secret-shared Multi-Krum",
		remedy: "Evaluate those models before you rely on them.",
		concerns: [["cohortTree"], ["shared"]],
	},
	{
		id: "ALT-092",
		since: "0.1.0",
		fixed: "0.3.0+store9",
		fixes: ["4b4cf71e"],
		subject:
			"propose a job under the charter version before the federation grew, and so run it with a lower f",
		remedy: "Compare the charter version of such jobs with the one in force then.",
		concerns: [["federated"]],
	},
	{
		id: "ALT-093",
		since: "0.1.0",
		fixed: "0.3.0+store8",
		fixes: ["ba336c2f"],
		subject: "have an honest member blamed or excluded",
		remedy: "Do not act on earlier `wrong_mask`, `too_long` or `equivocation` faults alone.",
		concerns: [["blame"]],
	},
	{
		id: "ALT-094",
		since: "0.1.0",
		fixed: "0.3.0+store8",
		fixes: ["ba336c2f", "47109dc3"],
		subject: "predict the next round's leaders by omitting the beacon key, or stall a job by late complaints",
		remedy: "Nothing.",
		unchecked: "The store holds no trace of it.",
	},
];
