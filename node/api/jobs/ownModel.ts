/** As `against`, the model that this organization could fit alone. It is too short to be a job's ID. */
export const OWN_MODEL = "own";
