/** The warnings that accompany every use of a model. */
import type { ModelWarnings } from "../../api/jobs/models.ts";
import type { Services } from "../../api/services.ts";

/**
 * Call this before the model is used, so that a job that completes in between does not hide that it was unfinished.
 * @throws AlthingError `model.not_found`
 */
export async function warningsAbout(
	job: string,
	{ models, registers }: Pick<Services, "models" | "registers">,
): Promise<ModelWarnings> {
	const { job: jobId, unfinishedWarning } = await models.progress({ job });
	const erasureWarning = (await registers.erasureWarnings()).get(jobId);
	return { ...(erasureWarning && { erasureWarning }), ...(unfinishedWarning && { unfinishedWarning }) };
}
