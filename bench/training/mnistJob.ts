/** The job that `npm run bench -- mnist` and `mnist-distant` train, and the options that choose it. */
import { AlthingError } from "../../crypto/error.ts";
import { readJobFile } from "../peers/federatedJobs.ts";

export type JobOptions = { job: string; epsilons: readonly number[]; rates: readonly number[] };

export const JOB_OPTIONS = {
	job: {
		description: "in configs/jobs",
		default: "mnist10k-shallow",
		choices: ["mnist10k-shallow", "mnist10k-small-steps"],
	},
	epsilons: { description: "for the whole job", default: [2, 8] },
	rates: { description: "the learning rate for each epsilon", default: [0.05, 0.1] },
};

/** Returns the job file's contents for each epsilon. @throws AlthingError `bench.bad_option` */
export async function jobFiles({ job, epsilons, rates }: JobOptions) {
	if (rates.length !== epsilons.length)
		throw new AlthingError("bench.bad_option", "--rates needs one learning rate for each of --epsilons.");
	const file = await readJobFile(job);
	return epsilons.map((epsilon, i) => ({
		...file,
		training: { ...file.training, serverLearningRate: rates[i] },
		privacy: { ...file.privacy, epsilon },
	}));
}
