import { Box2, Vector2, Vector3, type Camera, type Object3D } from "three";

const GAP_PIXELS = 2;
/** The distance from the centre of an object to its label, in scene units. */
const CLEARANCE = 0.95;

/** Put each `data-node` element above or below its object, away from the centre and clear of other labels. */
export function placeLabels(host: HTMLElement, anchors: Map<string, Object3D>, camera: Camera, size: Vector2) {
  const down = new Vector3(0, -1, 0).applyQuaternion(camera.quaternion);
  const labels = [...host.querySelectorAll<HTMLElement>("[data-node]")].flatMap((element) => {
    const anchor = anchors.get(element.dataset.node ?? "");
    if (!anchor) return [];
    const position = anchor.getWorldPosition(new Vector3());
    const isAbove = position.clone().setY(0).dot(down) < 0;
    const { x, y } = position.addScaledVector(down, isAbove ? -CLEARANCE : CLEARANCE).project(camera);
    const extent = new Vector2(element.offsetWidth, element.offsetHeight);
    const corner = new Vector2(((1 + x) * size.x - extent.x) / 2, ((1 - y) * size.y) / 2 - (isAbove ? extent.y : 0));
    if (Math.abs(x) < 1) corner.x = Math.max(0, Math.min(corner.x, size.x - extent.x));
    return { element, isAbove, distance: Math.abs(y), box: new Box2(corner, extent.add(corner)) };
  });
  const placed: Box2[] = [];
  for (const { element, isAbove, box } of labels.sort((a, b) => a.distance - b.distance)) {
    for (const other of placed) {
      const shift = isAbove ? other.min.y - box.max.y - GAP_PIXELS : other.max.y - box.min.y + GAP_PIXELS;
      if (box.intersectsBox(other)) box.translate(new Vector2(0, shift));
    }
    placed.push(box);
    element.style.translate = `${Math.round(box.min.x)}px ${Math.round(box.min.y)}px`;
  }
}
