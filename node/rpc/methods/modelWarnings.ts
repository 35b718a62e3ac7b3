/** The warnings that accompany every use of a model. */
import type { ModelWarnings } from "../../api/jobs/models.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { Services } from "../../api/services.ts";

/**
 * Returns the warnings about a model, and the name under which to use it. For an unfinished job, that is the id of the
 * model that the warnings describe, because the job's own name would soon stand for a later one.
 * @param isPersonal whether the personalized model is used, of which only the latest exists
 * @throws AlthingError `model.not_found`
 */
export async function pinModel(
	name: string,
	{ models, registers }: Pick<Services, "models" | "registers">,
	isPersonal = false,
): Promise<{ job: string; warnings: ModelWarnings }> {
	const { id, job: jobId, unfinishedWarning, versionWarning } = await models.progress({ job: name });
	const erasureWarning = (await registers.erasureWarnings()).get(jobId);
	return {
		job: unfinishedWarning === undefined || isPersonal ? name : id,
		warnings: {
			...(erasureWarning && { erasureWarning }),
			...(unfinishedWarning && { unfinishedWarning }),
			...(versionWarning && { versionWarning }),
		},
	};
}

/**
 * Pins the model that an evaluation is compared against. Returns undefined if there is none, or if it is the
 * organization's own model, which is not stored.
 * @throws AlthingError `model.not_found`
 */
export async function pinComparedModel(
	name: string | undefined,
	services: Pick<Services, "models" | "registers">,
): Promise<{ job: string; warnings: ModelWarnings } | undefined> {
	return name === undefined || name === OWN_MODEL ? undefined : pinModel(name, services);
}
