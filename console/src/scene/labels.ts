import { Box2, Vector2, Vector3, type Camera, type Object3D } from "three";

const GAP_PIXELS = 2;

/** Put each `data-node` element below its object, and further down where it would cover another label. */
export function placeLabels(host: HTMLElement, anchors: Map<string, Object3D>, camera: Camera, size: Vector2) {
  const down = new Vector3(0, -1, 0).applyQuaternion(camera.quaternion);
  const labels = [...host.querySelectorAll<HTMLElement>("[data-node]")].flatMap((element) => {
    const anchor = anchors.get(element.dataset.node ?? "");
    if (!anchor) return [];
    const { x, y } = anchor.getWorldPosition(new Vector3()).addScaledVector(down, 0.55).project(camera);
    const extent = new Vector2(element.offsetWidth, element.offsetHeight);
    const corner = new Vector2(((1 + x) * size.x - extent.x) / 2, ((1 - y) * size.y) / 2);
    if (Math.abs(x) < 1) corner.x = Math.max(0, Math.min(corner.x, size.x - extent.x));
    return { element, box: new Box2(corner, extent.add(corner)) };
  });
  const placed: Box2[] = [];
  for (const { element, box } of labels.sort((a, b) => a.box.min.y - b.box.min.y)) {
    for (const other of placed)
      if (box.intersectsBox(other)) box.translate(new Vector2(0, other.max.y - box.min.y + GAP_PIXELS));
    placed.push(box);
    element.style.translate = `${Math.round(box.min.x)}px ${Math.round(box.min.y)}px`;
  }
}
