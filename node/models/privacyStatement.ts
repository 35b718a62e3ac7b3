/** The part of a model's privacy statement that follows from its job, and so is equal at all members. */
import { traitsOf } from "../../src/catalog/techniques.ts";
import { PRIVATE_LIMITS } from "../../src/learning/formats/modelCard.ts";
import type { ModelSpec } from "./jobModel.ts";

export function unitIn({ privacy }: ModelSpec): "record" | "person" | "organization" {
	const unit = "unit" in privacy ? privacy.unit : "record";
	return unit === "client" ? "organization" : unit;
}

/** Returns the card's statement for the model's files. It lacks the total, which differs among the members. */
export function statePrivacy(spec: ModelSpec, isAlone: boolean): string {
	const { promise } = traitsOf(spec);
	if (promise === undefined) return "none";
	const cost = `at most epsilon ${promise.epsilon} at delta ${promise.delta} per ${unitIn(spec)}`;
	const limits = [...PRIVATE_LIMITS, ...mechanismLimits(spec, isAlone)].join(" ");
	return `Differential privacy: the training job alone cost ${cost}. This is not the model's total, which includes any estimated schema and starting model, and which the model card states. ${limits}`;
}

export function mechanismLimits(spec: ModelSpec, isSingleOrganization: boolean): string[] {
	const { privacy } = spec;
	if (privacy.mechanism === "none") {
		if (isSingleOrganization) return [];
		if (traitsOf(spec).showsContributions)
			return ["Other participants saw each organization's update individually and without noise."];
		if (traitsOf(spec).showsOwnTotals)
			return [
				"The sums contain no noise, and were computed both with and without each organization. The participants therefore learned each organization's own totals.",
			];
		return [
			"Secure aggregation hid each participant's update, but the round sums contain no noise. A sum over few participants, or a coalition of all other participants, can reveal a lot about one participant.",
		];
	}
	const noise =
		privacy.mechanism === "distributed_gaussian"
			? "Participants add the noise jointly (distributed differential privacy). The stated epsilon holds as long as the number of participants that omit their noise or collude does not exceed the number of corrupt members that the disclosure statement assumes."
			: "Each participant adds all the noise for its own records. The stated epsilon depends only on this participant's software, not on the behavior of the others.";
	return [
		...(isSingleOrganization ? [] : [noise]),
		...unitLimits(spec, isSingleOrganization),
		"Epsilon covers the computations on the records that went into this model. Other results from the same records add to the total privacy loss, which each organization keeps track of.",
		"The guarantee does not cover how long training took, who took part, or when.",
	];
}

function unitLimits(spec: ModelSpec, isSingleOrganization: boolean): string[] {
	if (unitIn(spec) === "organization")
		return [
			"The guarantee protects one organization's entire dataset. Whether and when the organization took part is not hidden.",
		];
	const whole =
		"Properties of a participant's dataset as a whole, such as its size and label distribution, are not hidden.";
	const person = traitsOf(spec).promise?.person;
	if (person === undefined)
		return [
			`The guarantee protects one record of one participant. A person with several records incurs their combined privacy loss. ${whole}`,
		];
	const sites = `Assumption: no person has rows at more than ${person.sitesPerPerson} of the participants (sitesPerPerson). No node can check this, and epsilon is larger for a person who has rows at more participants.`;
	return [
		`The guarantee protects one person, with all of that person's rows. A person who appears under several identifiers counts as several persons. ${whole}`,
		...(isSingleOrganization ? [] : [sites]),
	];
}
